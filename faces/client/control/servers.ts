import { Errno, errnoOf, NineError, type Tree } from "../../../9p/mod.ts";
import { ask } from "./order.ts";

const CTL = "/servers.ctl";

/** A server, as the node reports it. */
export interface ServerRow {
  readonly name: string;
  readonly at: string | null;
  readonly kind: "module" | "exec" | "builtin";
  readonly source: string;
  readonly state: string;
  readonly pid: number | null;
  readonly restarts: number;
  readonly version: string | null;
  readonly trouble?: string;
  /** In the answer to `add` or `swap`. */
  readonly warning?: string;
}

/** Gives a command about servers to the node, and returns its answer. */
export async function askServers<Answer = ServerRow>(tree: Tree, words: readonly string[]): Promise<Answer> {
  await tree.open(CTL).then((file) => file.close(), (thrown) => {
    const errno = errnoOf(thrown);
    if (errno === Errno.EACCES) throw new NineError(errno, "Only the node's owner may command servers");
    if (errno !== Errno.ENOENT) throw thrown;
    throw new NineError(errno, `This tree has no ${CTL}: it is not a node's root`);
  });
  return JSON.parse(await ask(tree, words, CTL));
}
