import { Errno, NineError, type Tree } from "../../9p/mod.ts";
import { reasonOfReply } from "../client/control/mod.ts";
import { SaveRefused } from "../client/files/mod.ts";

/** 9P answers with an errno only. This gives the error the node's reason for that very reply. */
export async function explained(thrown: unknown, tree: Tree): Promise<unknown> {
  if (thrown instanceof SuppressedError) return await explained(thrown.suppressed, tree);
  if (thrown instanceof SaveRefused) return new SaveRefused(await explained(thrown.cause, tree));
  if (!(thrown instanceof NineError) || thrown.errno === Errno.ENOENT) return thrown;
  const reason = await reasonOfReply(tree, thrown);
  return reason === undefined ? thrown : new NineError(thrown.errno, reason);
}
