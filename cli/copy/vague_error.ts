import type { Tree } from "../../9p/client_only.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { note } from "../output.ts";
import { cleanPath } from "../tree_paths.ts";

const loadControl = (): Promise<typeof import("../../faces/client/control/mod.ts")> =>
  import(import.meta.resolve("../../faces/client/control/mod.ts"));

/** These hide a translator's or recipe's error, an input that changed, why a server is down, or who holds a borrow. */
const VAGUE: readonly number[] = [Errno.EIO, Errno.EINVAL, Errno.ENOTCONN, Errno.EBUSY, Errno.ESTALE];

/** A 9P reply carries only an errno. Where that says too little, this prints the reason from the node's log. */
export async function noteIfVague(tree: Tree, path: string, thrown: unknown): Promise<void> {
  if (!await isVague(tree, path, thrown)) return;
  const reason = await (await loadControl()).reasonOnPath(tree, cleanPath(path), thrown);
  if (reason !== undefined) note(`    ${reason}`);
}

async function isVague(tree: Tree, path: string, thrown: unknown): Promise<boolean> {
  // ENOENT is vague for a file that is there: its recipe lacks an input or a module.
  if (errnoOf(thrown) === Errno.ENOENT) {
    return await tree.stat(path, { follow: true }).then(() => true, () => false);
  }
  // The reason of a refused save names the kept text.
  return VAGUE.includes(errnoOf(thrown)) || cleanPath(path).startsWith("/x/");
}
