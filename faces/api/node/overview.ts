import { createRoute, z } from "@hono/zod-openapi";
import { order } from "../../client/control/mod.ts";
import { withTarget } from "../../../lib/text/lux9_command.ts";
import { type Api, json, jsonBody } from "../schemas.ts";

const tags = ["status"];
const text = z.string();
const level = z.enum(["attention", "working", "unknown", "ok"]);

const Line = z.looseObject({
  kind: text,
  name: text,
  level,
  text,
  command: text.optional().describe("The next step"),
  succeeded: text.optional().describe("When it was last confirmed to have all changes"),
}).openapi("OverviewLine");
const Item = z.looseObject({
  kind: text,
  name: text,
  backup: z.enum(["confirmed", "unconfirmed", "none"]),
  evidence: z.looseObject({ vault: text, time: text }).optional().describe("Set if the backup is confirmed"),
}).openapi("OverviewItem");
const Overview = z.object({ level, verdict: text, lines: z.array(Line), items: z.array(Item).optional() })
  .openapi("Overview");

const FolderOrder = z.strictObject({
  folder: text.min(1).max(4096).refine(
    (path) => !/\p{Cc}/u.test(path),
    "Write it without control characters",
  ),
  action: z.enum(["pause", "resume", "confirm", "revert", "refill"]),
  held: z.int().min(1).optional().describe("For confirm and revert: the number of files that you decide on"),
}).openapi("FolderOrder");

const Route = z.object({ to: text, way: text }).openapi("MeshRoute");
const Routes = z.object({
  nodes: z.array(z.object({ name: text, routes: z.array(Route) }).openapi("NodeRoutes")),
})
  .openapi("MeshRoutes");

const Verdict = z.object({
  name: text,
  level: z.enum(["attention", "warning", "unknown", "away", "ok"]),
  version: text.optional(),
  ageMs: z.number().optional().describe("The age of its report"),
  problems: z.array(z.object({ id: text, text, isWarning: z.boolean() })).describe(
    "Of other nodes, only on an admin",
  ),
  leftOut: z.int().optional().describe("The number of further problems"),
}).openapi("NodeVerdict");
const Verdicts = z.object({ nodes: z.array(Verdict) }).openapi("MeshVerdicts");

const Dismissal = z.strictObject({
  name: text.min(1).max(4096).describe("The name of a line with hasKeptTexts"),
}).openapi("Dismissal");

const READ = createRoute({
  method: "get",
  path: "/api/v1/overview",
  operationId: "overview",
  tags,
  summary: "Say whether all is in sync and backed up; for the owner only",
  responses: { 200: json(Overview, "As lux9 status --short --json") },
});

const ORDER = createRoute({
  method: "post",
  path: "/api/v1/overview/folder",
  operationId: "commandFolder",
  tags,
  summary: "Pause, resume or refill a synced folder, or decide on its held deletion or old files",
  request: { body: jsonBody(FolderOrder) },
  responses: { 204: { description: "It is done" } },
});

const ROUTES = createRoute({
  method: "get",
  path: "/api/v1/mesh/routes",
  operationId: "meshRoutes",
  tags: ["mesh"],
  summary: "Ask other nodes how they reach each other; for the owner only",
  responses: { 200: json(Routes, "The nodes that have answered") },
});

const VERDICTS = createRoute({
  method: "get",
  path: "/api/v1/mesh/verdicts",
  operationId: "meshVerdicts",
  tags: ["mesh"],
  summary: "Ask each node whether it needs attention; for the owner only",
  responses: { 200: json(Verdicts, "As verdicts in lux9 mesh status --json") },
});

const DISMISS = createRoute({
  method: "post",
  path: "/api/v1/overview/dismiss",
  operationId: "dismissRefusedSaves",
  tags,
  summary: "Delete the kept texts of refused saves, which ends their warning",
  request: { body: jsonBody(Dismissal) },
  responses: { 204: { description: "It is done" } },
});

export function overviewRoutes(api: Api): void {
  api.openapi(
    VERDICTS,
    async (c) =>
      c.json(Verdicts.parse(JSON.parse(await c.env.caller.files.tree.readText("/fleet.json"))), 200),
  );
  api.openapi(DISMISS, async (c) => {
    await order(c.env.caller.files.tree, ["dismiss", c.req.valid("json").name], "/overview.ctl");
    return c.body(null, 204);
  });
  api.openapi(READ, async (c) => {
    const { home, ...read } = JSON.parse(await c.env.caller.files.tree.readText("/overview.json"));
    const overview = Overview.parse(read);
    for (const line of overview.lines) line.command &&= withTarget(line.command, { home });
    return c.json(overview, 200);
  });
  api.openapi(
    ROUTES,
    async (c) =>
      c.json(Routes.parse(JSON.parse(await c.env.caller.files.tree.readText("/routes.json"))), 200),
  );
  api.openapi(ORDER, async (c) => {
    const { action, folder, held } = c.req.valid("json");
    await order(c.env.caller.files.tree, [action, folder, ...held ? [String(held)] : []], "/overview.ctl");
    return c.body(null, 204);
  });
}
