import { lookup } from "node:dns/promises";
import { Slots } from "../../lib/async/slots.ts";
import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import { c } from "../../os/libc/mod.ts";

/** Gets a socket, or none if the server refuses. Returns the function to call when the conversation ends. */
type Taker = (fd: number | undefined) => (() => void) | undefined;

/** Each lookup blocks one of the threads that the node also needs for files. */
const LOOKUPS_MAX = 8;
/** Beyond this, a lookup fails at once. */
const WAITING_LOOKUPS_MAX = 4096;

/** The node's end of servers/net/node_channel.ts. */
export class NetChannel {
  readonly #channel: DescriptorChannel;
  /** The server answers in order. */
  readonly #asked: { readonly number: number; readonly taker: Taker }[] = [];
  readonly #taken = new Map<number, ReturnType<Taker>>();
  readonly #lookups = new Slots(LOOKUPS_MAX);
  #waitingLookups = 0;
  #isOver = false;

  /** It lasts until the server's process exits. */
  constructor(socket: number) {
    this.#channel = new DescriptorChannel(socket);
    void this.#channel.receive(([verb, number, name], fd) => this.#hear(verb, Number(number), name, fd)).then(
      () => {
        this.#isOver = true;
        for (const { taker } of this.#asked.splice(0)) taker(undefined);
        for (const end of this.#taken.values()) end?.();
      },
    );
  }

  take(number: number, user: string, taker: Taker): void {
    if (this.#isOver) {
      taker(undefined);
      return;
    }
    this.#asked.push({ number, taker });
    this.#channel.send(`take ${number} ${user}`);
  }

  count(number: number, bytesIn: number, bytesOut: number): void {
    this.#channel.send(`count ${number} ${bytesIn} ${bytesOut}`);
  }

  #hear(verb: string, number: number, name: string, fd: number | undefined): void {
    if (verb === "socket" && this.#asked[0]?.number === number) {
      const end = this.#asked.shift()!.taker(fd);
      end && this.#taken.set(number, end);
      return;
    }
    if (fd !== undefined) c.close(fd);
    if (verb === "lookup") {
      void this.#lookUp(number, name);
      return;
    }
    this.#taken.get(number)?.();
    this.#taken.delete(number);
  }

  async #lookUp(number: number, name: string): Promise<void> {
    if (this.#waitingLookups >= WAITING_LOOKUPS_MAX) return this.#channel.send(`unknown ${number} EAI_AGAIN`);
    this.#waitingLookups++;
    using _slot = { [Symbol.dispose]: await this.#lookups.take() };
    this.#waitingLookups--;
    try {
      const found = await lookup(name, { all: true, order: "verbatim" });
      for (const { address } of found) this.#channel.send(`address ${number} ${address}`);
      this.#channel.send(`found ${number}`);
    } catch (thrown) {
      this.#channel.send(`unknown ${number} ${(thrown as { code?: string }).code}`);
    }
  }
}
