import { createRoute, z } from "@hono/zod-openapi";
import { type Api, FileInfoSchema, json, jsonBody, TreePath } from "../schemas.ts";
import { load } from "./lazy.ts";

const tags = ["history"];
export const Source = TreePath.refine(
  (path) => /^\/snap\/[^/]+\/./s.test(path),
  "Write the source of a version, or a path in a snapshot",
)
  .openapi({ description: "A path below /snap", example: "/snap/data/monday" });

const Version = z.object({
  time: z.iso.datetime(),
  source: z.string().describe("The path at which this version is read or listed"),
  by: z.string().optional(),
  node: z.string().optional().describe("The machine that wrote it"),
  size: z.int().openapi({ format: "int64" }).optional(),
  isAbsent: z.boolean().optional().describe(
    "Its contents are not kept on this node. A peer or vault may have them",
  ),
}).openapi("Version");

const History = z.object({
  type: z.enum(["file", "directory"]),
  versions: z.array(Version).describe("Newest first"),
  more: z.boolean().describe("There are older ones"),
  dropped: z.array(Version).optional().describe("Versions that lost a conflict and were dropped"),
  moreDropped: z.boolean().optional().describe("Not all dropped versions are listed"),
}).openapi("History");

const Difference = z.object({
  kind: z.enum(["added", "removed", "changed"]),
  path: z.string().describe("Below the two folders"),
  type: FileInfoSchema.shape.type,
}).openapi("Difference");

const Restore = z.strictObject({
  path: TreePath,
  source: Source,
  base: Source.optional().describe("What changed after this version is left alone"),
}).openapi("Restore");

export const Skipped = z.object({ path: z.string(), reason: z.string() }).openapi("Skipped");

const Restored = z.object({
  undo: Restore.optional(),
  skipped: z.array(Skipped),
  separated: z.array(z.string()).optional().describe(
    "Restored files that had hard links, and are separate files now",
  ),
}).openapi("Restored");

const HISTORY = createRoute({
  method: "get",
  path: "/api/v1/history",
  operationId: "history",
  tags,
  summary: "List the versions of a file, a removed file or a folder",
  request: { query: z.object({ path: TreePath }) },
  responses: { 200: json(History, "The versions that are kept") },
});

const DIFF = createRoute({
  method: "get",
  path: "/api/v1/diff",
  operationId: "diff",
  tags,
  summary: "Compare two versions or snapshots of a folder",
  request: { query: z.object({ from: Source, to: Source }) },
  responses: { 200: json(z.object({ differences: z.array(Difference) }).openapi("Differences"), "By path") },
});

const RESTORE = createRoute({
  method: "post",
  path: "/api/v1/restore",
  operationId: "restore",
  tags,
  summary: "Make a file or folder exactly as it was in a version; restoreItems keeps newer files",
  request: { body: jsonBody(Restore) },
  responses: { 200: json(Restored, "Posting undo takes the restore back") },
});

export function historyRoutes(api: Api): void {
  api.openapi(HISTORY, async (c) => {
    const { fullHistoryOf } = await load("client/history");
    return c.json(await fullHistoryOf(c.env.caller.files.tree, c.req.valid("query").path), 200);
  });
  api.openapi(DIFF, async (c) => {
    const { from, to } = c.req.valid("query");
    const { compare } = await load("client/restore");
    const found = await compare(c.env.caller.files, from, to, c.req.raw.signal);
    const differences = found.map(({ path, from, to }): z.infer<typeof Difference> => ({
      kind: !from ? "added" : !to ? "removed" : "changed",
      path,
      type: (to ?? from!).type,
    }));
    return c.json({ differences }, 200);
  });
  api.openapi(RESTORE, async (c) => {
    const { restoreVersion } = await load("client/restore");
    return c.json(await restoreVersion(c.env.caller, c.req.valid("json")), 200);
  });
}
