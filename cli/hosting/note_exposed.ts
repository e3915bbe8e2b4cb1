import { reasonOf, type Tree } from "../../9p/mod.ts";
import type { ServerRow } from "../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { serverWarnings } from "../mesh/subcommands/owner_only_files.ts";
import { note, visible } from "../base/output.ts";

/** Names the server's owner-only files that other nodes may read. The change is made already, so this never fails the command. */
export async function noteExposed(tree: Tree, row: ServerRow): Promise<void> {
  try {
    const allowed = JSON.parse(
      await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/mesh/allowed.json")) ?? "[]",
    );
    if (allowed.length === 0) return;
    for (const line of await serverWarnings(tree, row, allowed)) note(visible(line));
  } catch (thrown) {
    note(
      visible(
        `Could not check whether an export includes owner-only files of ${row.name}: ${reasonOf(thrown)}`,
      ),
    );
  }
}
