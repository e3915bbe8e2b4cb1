import { createRoute, z } from "@hono/zod-openapi";
import { volumesOf } from "../../client/control/mod.ts";
import { type Api, json } from "../schemas.ts";

const tags = ["status"];
const count = z.int().openapi({ format: "int64" });
const Status = z.looseObject({ version: z.string(), connections: count, fids: count, rssBytes: count })
  .openapi("Status");

const Volume = z.looseObject({
  name: z.string(),
  at: z.array(z.string()).describe("Where it is mounted"),
  files: count.optional(),
  contentBytes: count.optional(),
  folderBytes: count.optional().describe("The contents that are only in thin folders"),
  trouble: z.string().optional(),
}).openapi("Volume");

const STATUS = createRoute({
  method: "get",
  path: "/api/v1/status",
  operationId: "status",
  tags,
  summary: "Describe the node",
  responses: { 200: json(Status, "As lux9 status --json") },
});

const VOLUMES = createRoute({
  method: "get",
  path: "/api/v1/volumes",
  operationId: "listVolumes",
  tags,
  summary: "List the volumes",
  responses: { 200: json(z.object({ volumes: z.array(Volume) }).openapi("Volumes"), "As in /volumes.json") },
});

export function statusRoutes(api: Api): void {
  api.openapi(STATUS, async (c) => {
    const text = await c.env.caller.files.tree.readText("/status.json");
    return c.json(Status.parse(JSON.parse(text)), 200);
  });
  api.openapi(
    VOLUMES,
    async (c) => c.json({ volumes: Volume.array().parse(await volumesOf(c.env.caller.files.tree)) }, 200),
  );
}
