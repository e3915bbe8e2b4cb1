import { createRoute, z } from "@hono/zod-openapi";
import { insideOf, order, restoreSnapshot, snapshotsOf, volumeOf } from "../../client/control/mod.ts";
import { type Api, json, jsonBody, TreePath } from "../schemas.ts";
import { load } from "./lazy.ts";
import { Word } from "./word.ts";
import { THIN_SNAPSHOTS } from "../../../lib/text/thin_snapshots.ts";

const tags = ["snapshots"];
const path = "/api/v1/volumes/{volume}/snapshots/{name}";
const params = z.object({ volume: Word, name: Word });
const Snapshot = z.object({
  name: z.string(),
  time: z.iso.datetime(),
  by: z.string(),
  isIncomplete: z.boolean().optional().describe(
    "This node lacks contents of its files. A peer or vault may have them",
  ),
  lacking: z.object({ files: z.int(), paths: z.array(z.string()) }).optional().describe(
    "The number of those files, and the first paths",
  ),
}).openapi("Snapshot");

const LIST = createRoute({
  method: "get",
  path: "/api/v1/volumes/{volume}/snapshots",
  operationId: "listSnapshots",
  tags,
  summary: "List the snapshots of a volume",
  request: { params: params.pick({ volume: true }) },
  responses: { 200: json(z.object({ snapshots: z.array(Snapshot) }).openapi("Snapshots"), "Oldest first") },
});

const CREATE = createRoute({
  method: "put",
  path,
  operationId: "createSnapshot",
  tags,
  summary: "Make a snapshot",
  description: `In a volume that has folderBytes: ${THIN_SNAPSHOTS}`,
  request: { params },
  responses: { 201: { description: "It is at /snap/VOLUME/NAME" } },
});

const REMOVE = createRoute({
  method: "delete",
  path,
  operationId: "removeSnapshot",
  tags,
  summary: "Remove a snapshot",
  request: { params },
  responses: { 204: { description: "It is removed" } },
});

const RESTORE = createRoute({
  method: "post",
  path: `${path}/restore`,
  operationId: "restoreSnapshot",
  tags,
  summary: "Restore a volume, or a path in it, atomically",
  request: {
    params,
    body: jsonBody(z.strictObject({ path: TreePath.optional() }).openapi("SnapshotRestore")),
  },
  responses: {
    200: json(
      z.object({ undo: z.string(), notRestored: z.array(z.string()).optional() }).openapi("SnapshotRestored"),
      "The name of a snapshot of the state before, and any files of a thin folder that no node or vault has",
    ),
  },
});

export function snapshotRoutes(api: Api): void {
  api.openapi(LIST, async (c) => {
    return c.json(
      { snapshots: await snapshotsOf(c.env.caller.files.tree, c.req.valid("param").volume) },
      200,
    );
  });
  api.openapi(CREATE, async (c) => {
    const { volume, name } = c.req.valid("param");
    await order(c.env.caller.files.tree, ["snapshot", "create", volume, name], "/ctl");
    return c.body(null, 201);
  });
  api.openapi(REMOVE, async (c) => {
    const { volume, name } = c.req.valid("param");
    await order(c.env.caller.files.tree, ["snapshot", "rm", volume, name], "/ctl");
    return c.body(null, 204);
  });
  api.openapi(RESTORE, async (c) => {
    const { volume, name } = c.req.valid("param");
    const { tree } = c.env.caller.files;
    const { path = "" } = c.req.valid("json");
    const { checkSnapshotContents } = await load("client/history");
    await checkSnapshotContents(tree, volume, name, `/${insideOf(path, (await volumeOf(tree, volume)).at)}`);
    const { before, inside } = await restoreSnapshot(tree, volume, name, path);
    const { removeLostSince } = await load("client/restore");
    const lost = await removeLostSince(c.env.caller.files, volume, before, `/${inside}`);
    return c.json({ undo: before, notRestored: lost.size > 0 ? [...lost] : undefined }, 200);
  });
}
