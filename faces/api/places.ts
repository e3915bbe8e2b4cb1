import { createRoute, z } from "@hono/zod-openapi";
import { PLACE_KINDS, startingPlaces } from "../client/places/mod.ts";
import { type Api, json } from "./schemas.ts";

const Place = z.object({
  path: z.string(),
  kind: z.enum(PLACE_KINDS),
  volume: z.string().optional(),
  folder: z.string().optional().describe("The synced or served folder of the machine; for the owner only"),
  hasHistory: z.boolean().optional().describe(
    "Whether deleted files can be restored, if that holds for all of them",
  ),
  isShared: z.boolean().optional().describe("It is in a shared volume, whatever its kind"),
  isListed: z.boolean().describe("False for an unused /data, and for a second path of a synced folder"),
}).openapi("Place");

const LIST = createRoute({
  method: "get",
  path: "/api/v1/places",
  operationId: "listPlaces",
  tags: ["files"],
  summary: "List the synced, shared and served folders",
  responses: {
    200: json(z.object({ places: z.array(Place) }).openapi("Places"), "Those that the token may list"),
  },
});

export function placeRoutes(api: Api): void {
  api.openapi(LIST, async (c) => c.json({ places: await startingPlaces(c.env.caller.files.tree) }, 200));
}
