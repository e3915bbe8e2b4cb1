import type { Tree } from "../../9p/mod.ts";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";
import { note, visible } from "../base/output.ts";

/** Says so where the whole mesh depends on one voter. */
export async function warnOfSingleVoter(tree: Tree): Promise<void> {
  // A node without a mesh has no such file.
  const bytes = await tree.readFile("/mesh/voters.json").catch(() => undefined);
  const status: VotersStatus | undefined = bytes && JSON.parse(new TextDecoder().decode(bytes));
  if (status?.warning) note(visible(status.warning));
}
