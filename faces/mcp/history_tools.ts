/** The tools that find earlier versions and bring them back. */
import { z } from "zod";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import { actionsOf, fullHistoryOf } from "../client/history/mod.ts";
import { restoreItems } from "../client/restore/mod.ts";
import { changeable, journaled } from "./change.ts";
import { json, type Tool, tool, TreePath } from "./tool.ts";

const ENTRIES_MAX = 200;

export const HISTORY_TOOL: Tool = tool(
  "history",
  "List the versions of a file in a volume, also of a deleted one, newest first. Read a version's `source` for its contents. " +
    "One with `isAbsent` is not kept on this node, and may be lost. For a folder, `deleted` lists what was deleted from it lately.",
  { path: TreePath },
  async ({ path }, { files: { tree } }) => {
    const { type, versions, more, dropped, moreDropped } = await fullHistoryOf(tree, path);
    // The grant may not reach the list of actions.
    const page = type === "directory"
      ? await ignoreErrno(["ENOENT", "EACCES"], actionsOf(tree, path, { deleted: true }))
      : undefined;
    const deleted = page?.actions.flatMap(({ time, items }) => items.map((item) => ({ time, ...item })));
    return [json({
      versions: versions.slice(0, ENTRIES_MAX),
      more: more || versions.length > ENTRIES_MAX || page?.next !== undefined ||
        (deleted?.length ?? 0) > ENTRIES_MAX,
      dropped,
      moreDropped,
      deleted: deleted?.slice(0, ENTRIES_MAX),
    })];
  },
);

export const RESTORE_TOOL: Tool = tool(
  "restore",
  "Bring back a file or folder from a `source` that history lists. Files that exist are kept unless `replace` is set.",
  {
    path: TreePath,
    source: TreePath,
    replace: z.boolean().optional(),
    dryRun: z.boolean().optional().describe("Only list the changes"),
  },
  async ({ path, source, replace, dryRun }, agent) => {
    const { files } = agent;
    const { counts, changes, skipped, notes, problem } = await restoreItems(
      {
        files,
        // Files are copied one by one, so that `lux9 mcp undo` can take each back.
        isOwner: false,
        async aroundCopy(path, from, change) {
          const after = from ? (await changeable(files, from.path)).state : "absent";
          await journaled(agent, await changeable(files, path), after, change);
        },
      },
      { items: [{ path, source }], mode: replace ? "replace" : "missing", dryRun },
    );
    if (problem !== undefined || skipped.length > 0) {
      throw new NineError("EIO", `Not all files are back: ${JSON.stringify({ counts, problem, skipped })}`);
    }
    return [json({ counts, changes, notes })];
  },
);
