import { setTimeout as sleep } from "node:timers/promises";
import { BORROWS_CTL_PATH } from "../../9p/client_only.ts";
import { O, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { reasonOnPath } from "../../faces/client/control/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { quoteWord } from "../../servers/ctl/mod.ts";
import { uptimeMs } from "../base/held_command/mod.ts";

const READ_BYTES = 16 * 1024;

/** An open `/borrows/ctl`. Its borrow ends with this process, or with the connection. */
export class OpenBorrow {
  readonly #stop = new AbortController();
  readonly #lines: AsyncGenerator<string, undefined>;
  /** Why the borrow is not held. */
  trouble = "The node does not answer";

  private constructor(readonly tree: Tree, readonly file: RemoteFile) {
    this.#lines = linesOf(file);
  }

  static async open(tree: Tree): Promise<OpenBorrow> {
    try {
      return new OpenBorrow(tree, await tree.open(BORROWS_CTL_PATH, O.RDWR));
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) throw await explained(tree, thrown);
      throw new NineError(
        "EOPNOTSUPP",
        `The node has no ${BORROWS_CTL_PATH}: upgrade it, or mount nothing of your own at /borrows`,
      );
    }
  }

  /** Writes a line. Throws the node's reason. */
  async say(...words: string[]): Promise<void> {
    await this.#write(words.map(quoteWord).join(" ")).catch(async (thrown) => {
      throw await explained(this.tree, thrown);
    });
  }

  /** Waits for the borrow that was asked for. False if it is refused. */
  async granted(onWaiting: (reason: string) => void): Promise<boolean> {
    for (;;) {
      const [, verb, rest] = /^(\w+) (.*)$/.exec(await this.#next()) ?? [];
      if (verb !== "waiting") return verb === "held";
      onWaiting(rest);
    }
  }

  /** Resolves when the held borrow has ended. */
  async ended(): Promise<void> {
    await this.#next();
  }

  /** Returns when the request left, in `uptimeMs`. Undefined if the borrow is lost. */
  async renew(): Promise<number | undefined> {
    const sentMs = uptimeMs();
    return await this.#write("renew").then(() => sentMs, () => undefined);
  }

  async keepRenewing(ttlMs: number, onRenewed: (sentMs: number) => void): Promise<void> {
    const { signal } = this.#stop;
    for (;;) {
      await sleep(ttlMs / 4, undefined, { signal }).catch(() => {});
      const sentMs = signal.aborted ? undefined : await this.renew();
      if (sentMs === undefined) return;
      onRenewed(sentMs);
    }
  }

  /** Gives the borrow back. Returns whether the node confirms that it has held until now. */
  async release(timeoutMs: number): Promise<boolean> {
    this.#stop.abort();
    const released = this.#write("release").then(() => true, () => false);
    return await Promise.race([released, sleep(timeoutMs, false)]);
  }

  async #write(line: string): Promise<void> {
    await this.file.write(0, new TextEncoder().encode(`${line}\n`));
  }

  async #next(): Promise<string> {
    try {
      const line = (await this.#lines.next()).value ?? "";
      this.trouble = /^ended \w+ (.*)$/.exec(line)?.[1] ?? this.trouble;
      return line;
    } catch {
      this.trouble = "The node has stopped, or the connection was cut";
      return "";
    }
  }
}

async function* linesOf(file: RemoteFile): AsyncGenerator<string, undefined> {
  const decoder = new TextDecoder();
  for (let rest = ""; rest.length <= 16 * READ_BYTES;) {
    const bytes = await file.readBytes(0, READ_BYTES);
    if (bytes.length === 0) return;
    const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}

async function explained(tree: Tree, thrown: unknown): Promise<unknown> {
  const reason = await reasonOnPath(tree, BORROWS_CTL_PATH, thrown);
  return reason === undefined ? thrown : new NineError(errnoOf(thrown), reason);
}
