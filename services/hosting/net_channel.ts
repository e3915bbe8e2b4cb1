import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import { c } from "../../os/libc/mod.ts";

/** Gets a socket, or none if the server refuses. Returns the function to call when the conversation ends. */
type Taker = (fd: number | undefined) => (() => void) | undefined;

/** The node's end of servers/net/hand_over.ts. */
export class NetChannel {
  readonly #channel: DescriptorChannel;
  /** The server answers in order. */
  readonly #asked: { readonly number: number; readonly taker: Taker }[] = [];
  readonly #taken = new Map<number, ReturnType<Taker>>();
  #isOver = false;

  /** It lasts until the server's process exits. */
  constructor(socket: number) {
    this.#channel = new DescriptorChannel(socket);
    void this.#channel.receive(([verb, number], fd) => this.#hear(verb, Number(number), fd)).then(() => {
      this.#isOver = true;
      for (const { taker } of this.#asked.splice(0)) taker(undefined);
      for (const end of this.#taken.values()) end?.();
    });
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

  #hear(verb: string, number: number, fd: number | undefined): void {
    if (verb === "socket" && this.#asked[0]?.number === number) {
      const end = this.#asked.shift()!.taker(fd);
      end && this.#taken.set(number, end);
      return;
    }
    if (fd !== undefined) c.close(fd);
    this.#taken.get(number)?.();
    this.#taken.delete(number);
  }
}
