/** The routes that find lost files and bring them back. */
import { createRoute, z } from "@hono/zod-openapi";
import type { TypedResponse } from "hono";
import { type Api, FileInfoSchema, json, jsonBody, TreePath } from "../schemas.ts";
import { Skipped, Source } from "./history.ts";
import { load } from "./lazy.ts";
import { errorResponse, explained, slowJson } from "../../http/mod.ts";

const tags = ["history"];
const text = z.string();
const count = z.int().openapi({ format: "int64" });
const NEXT = "The cursor of the next page. Even an empty page may have one";

const ActionItem = z.object({
  path: text.describe("Where it is now, or would come back"),
  type: FileInfoSchema.shape.type,
  source: text.describe("Where it is read: as it was before its removal, or after another change"),
  files: count,
  size: count,
  formerName: text.optional(),
}).openapi("ActionItem");

const Action = z.object({
  kind: z.enum(["added", "changed", "moved", "removed"]),
  time: z.iso.datetime(),
  node: text.optional().describe("The machine that did it, if that is known"),
  before: text.optional().describe("The source of the folder before the action"),
  overlaps: z.boolean().optional().describe(
    "An action further down went on after this one began, so `before` lacks a part of that one too",
  ),
  files: count,
  size: count,
  itemCount: count,
  items: z.array(ActionItem).describe("The first of them. A folder stands for its files"),
}).openapi("Action");
const Actions = z.object({ actions: z.array(Action), next: count.optional().describe(NEXT) }).openapi(
  "Actions",
);

const RestorePoint = z.object({
  time: z.iso.datetime(),
  vault: text,
  source: text.describe("The path in this point"),
  type: z.enum(["file", "directory"]),
  node: text.optional(),
  files: count.optional().describe("In the whole volume"),
  size: count.optional().describe("Of the file, or for a folder, of the whole volume"),
  snapshot: text.optional(),
  isUntrusted: z.boolean().optional(),
  isIncomplete: z.boolean().optional(),
  isUnfinished: z.boolean().optional(),
  isTorn: z.boolean().optional().describe("A program was rewriting the file, so this copy cannot be read"),
}).openapi("RestorePoint");
const RestorePoints = z.object({
  points: z.array(RestorePoint),
  unreachable: z.array(z.object({ vault: text, reason: text }).openapi("UnreachableVault")),
  next: text.optional().describe(NEXT),
}).openapi("RestorePoints");

const RestoreItem = z.strictObject({
  path: TreePath,
  source: TreePath.openapi({
    description: "A path below /snap or /restore-points",
    example: "/snap/data/monday",
  }),
  base: Source.optional().describe("For an undo: what changed after this version is left alone"),
}).openapi("RestoreItem");

const RestoreRequest = z.strictObject({
  items: z.array(RestoreItem).min(1).max(10_000),
  mode: z.enum(["missing", "replace", "exact"]).optional().describe(
    "By default only missing files come back. replace also takes back edits, and exact also removes newer files",
  ),
  dryRun: z.boolean().optional(),
  digest: text.max(100).optional().describe(
    "From a dry run: 409 if other files would be replaced or removed now",
  ),
  volumeOnly: z.boolean().optional().describe(
    "Also restore where a synced folder is paused or send-only, and so does not get the files",
  ),
}).openapi("RestoreRequest");

const RestoreReport = z.object({
  counts: z.object({ create: count, replace: count, remove: count, kept: count, skipped: count }).openapi(
    "RestoreCounts",
  ),
  changes: z.array(
    z.object({ action: z.enum(["create", "replace", "remove"]), path: text }).openapi("RestoreChange"),
  ).describe("The first of each action"),
  skipped: z.array(Skipped),
  notes: z.array(text),
  problem: text.optional().describe(
    "Why a synced folder does not have the files on its disk, or why a long restore failed",
  ),
  digest: text,
  undo: RestoreRequest.optional(),
}).openapi("RestoreReport");

const SettleRequest = z.strictObject({
  path: TreePath,
  wait: z.boolean().optional().describe("With false, nothing is scanned, and the answer has only `stop`"),
}).openapi("SettleRequest");

const SyncStop = z.object({
  cause: z.enum(["paused", "send-only", "stopped", "held"]),
  folder: text.optional().describe("The folder of the machine; for the owner only"),
  held: count.optional().describe("The deleted files that are still on the disk. Other changes go on"),
}).openapi("SyncStop");

const ACTIONS = createRoute({
  method: "get",
  path: "/api/v1/history/actions",
  operationId: "listActions",
  tags,
  summary: "List what was done in a folder, or its deleted files",
  request: {
    query: z.object({
      path: TreePath,
      only: z.enum(["deleted"]).optional().describe("Only the removals of names that are still missing"),
      cursor: text.regex(/^\d{1,15}$/).optional(),
    }),
  },
  responses: { 200: json(Actions, "Newest first") },
});

const POINTS = createRoute({
  method: "get",
  path: "/api/v1/history/restore-points",
  operationId: "listRestorePoints",
  tags,
  summary: "List the restore points in the node's vaults that have a path",
  request: { query: z.object({ path: TreePath, cursor: text.max(1000).optional() }) },
  responses: { 200: json(RestorePoints, "Newest first") },
});

const RESTORE = createRoute({
  method: "post",
  path: "/api/v1/history/restore",
  operationId: "restoreItems",
  tags,
  summary: "Preview or make a restore from history or a vault",
  request: { body: jsonBody(RestoreRequest) },
  responses: { 200: json(RestoreReport, "All files are back if nothing is skipped and there is no problem") },
});

const SETTLE = createRoute({
  method: "post",
  path: "/api/v1/history/settle",
  operationId: "settleFolders",
  tags,
  summary: "Wait until synced folders have the changes at a path",
  request: { body: jsonBody(SettleRequest) },
  responses: {
    200: json(
      z.object({ problem: text.optional(), stop: SyncStop.optional() }).openapi("Settled"),
      "They have, unless there is a problem",
    ),
  },
});

export function recoveryRoutes(api: Api): void {
  api.openapi(ACTIONS, async (c) => {
    const { path, only, cursor } = c.req.valid("query");
    const { actionsOf } = await load("client/history");
    const options = {
      deleted: only === "deleted",
      cursor: cursor === undefined ? undefined : Number(cursor),
    };
    return c.json(await actionsOf(c.env.caller.files.tree, path, options), 200);
  });
  api.openapi(POINTS, async (c) => {
    const { path, cursor } = c.req.valid("query");
    const { restorePointsOf } = await load("client/history");
    return c.json(await restorePointsOf(c.env.caller.files.tree, path, cursor), 200);
  });
  api.openapi(RESTORE, async (c) => {
    const { restoreItems } = await load("client/restore");
    const { caller } = c.env;
    const response = await slowJson(restoreItems(caller, c.req.valid("json")), async (thrown) => ({
      counts: { create: 0, replace: 0, remove: 0, kept: 0, skipped: 0 },
      changes: [],
      skipped: [],
      notes: [],
      problem: (await errorResponse(await explained(thrown, caller.files.tree)).json()).message,
      digest: "",
    }));
    return response as Response & TypedResponse<z.infer<typeof RestoreReport>, 200, "json">;
  });
  api.openapi(SETTLE, async (c) => {
    const { askedFolders, syncStopAt } = await load("client/history");
    const { tree } = c.env.caller.files;
    const { path, wait = true } = c.req.valid("json");
    const problem = wait ? await askedFolders(tree).settle(path, {}) : undefined;
    return c.json({ problem, stop: await syncStopAt(tree, path) }, 200);
  });
}
