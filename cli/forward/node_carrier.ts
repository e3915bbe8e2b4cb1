import { NineError, type Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import { AF_UNIX, c, OPEN, SOCK_SEQPACKET, stopWatching } from "../../os/libc/mod.ts";
import { removeQuietly } from "../../os/mod.ts";

/** Has this machine's node carry connections, so that their bytes do not pass this process. */
export class NodeCarrier {
  readonly #channel: DescriptorChannel;
  readonly #listeners = new Map<string, (answer: string) => void>();
  #isOver = false;

  /** Undefined if the node has another home, is older, or this user is not its owner. */
  static async of(tree: Tree, home: string, via: string): Promise<NodeCarrier | undefined> {
    const name = `f${crypto.randomUUID().slice(0, 8)}`;
    const path = `${home}/run/${name}`;
    const address = Uint8Array.of(AF_UNIX, 0, ...new TextEncoder().encode(path), 0);
    using stack = new DisposableStack();
    const listener = stack.adopt(
      c.socket(AF_UNIX, SOCK_SEQPACKET | OPEN.NONBLOCK | OPEN.CLOEXEC, 0),
      c.close,
    );
    if (c.bind(listener, address, address.length) < 0) return undefined;
    stack.defer(() => removeQuietly(path));
    await Deno.chmod(path, 0o600);
    c.listen(listener, 1);
    await ask(tree, [name, via], "/forward.ctl").catch(() => {});
    const socket = c.accept4(listener, null, null, OPEN.CLOEXEC);
    return socket < 0 ? undefined : new NodeCarrier(socket, via);
  }

  private constructor(socket: number, readonly via: string) {
    this.#channel = new DescriptorChannel(socket);
    void this.#channel.receive(([number, answer]) => this.#listeners.get(number)?.(answer)).then(() => {
      this.#isOver = true;
      for (const listener of this.#listeners.values()) listener("reset");
    });
  }

  /** Resolves when the connection has ended, or at once with `declined`. `failed` is the local socket's fault; others are thrown. */
  async carry(fd: number, number: string): Promise<"done" | "failed" | "declined"> {
    if (this.#isOver) return "declined";
    const answer = await new Promise<string>((resolve) => {
      this.#listeners.set(number, (answer) => answer === "taken" ? stopWatching(fd) : resolve(answer));
      this.#channel.send(number, fd);
    });
    this.#listeners.delete(number);
    if (answer === "done" || answer === "failed" || answer === "declined") return answer;
    if (answer === "broken") throw new NineError("ECONNRESET", `The connection broke on ${this.via}`);
    throw new NineError("EIO", "The connection was reset");
  }
}
