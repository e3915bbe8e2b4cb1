import { createRoute, z } from "@hono/zod-openapi";
import { adviceFor, muteFinding, readAdvice } from "../../client/advice/mod.ts";
import { type Api, json, jsonBody } from "../schemas.ts";

const tags = ["status"];

const Remedy = z.object({
  argv: z.array(z.string()),
  command: z.string().describe("argv as a line for a shell"),
  effect: z.string(),
  on: z.string().optional().describe("The node to run it on, if that is another one"),
}).openapi("Remedy");

const Finding = z.object({
  id: z.string(),
  check: z.string(),
  severity: z.enum(["urgent", "warning"]),
  summary: z.string(),
  evidence: z.array(z.string()),
  rule: z.string().describe("When the check reports"),
  sources: z.array(z.string()).describe("The files that the evidence is from"),
  remedy: Remedy,
}).openapi("Finding");

const Advice = z.object({
  findings: z.array(Finding),
  muted: z.array(Finding),
  unchecked: z.array(z.object({ check: z.string(), reason: z.string() })),
}).openapi("Advice");

const Muting = z.strictObject({
  id: z.string().min(1).max(1000).describe("A finding's id, or a check's name"),
  muted: z.boolean(),
}).openapi("Muting");

const READ = createRoute({
  method: "get",
  path: "/api/v1/advice",
  operationId: "advice",
  tags,
  summary: "List the observer's findings; for the owner only",
  responses: { 200: json(Advice, "As lux9 advise --json") },
});

const MUTE = createRoute({
  method: "post",
  path: "/api/v1/advice/mute",
  operationId: "muteFinding",
  tags,
  summary: "Mute a finding, or show it again",
  request: { body: jsonBody(Muting) },
  responses: { 204: { description: "It is done" } },
});

export function adviceRoutes(api: Api): void {
  api.openapi(READ, async (c) => {
    const advice = await readAdvice(c.env.caller.files.tree);
    return c.json(Advice.parse(adviceFor(advice, { home: advice.home })), 200);
  });
  api.openapi(MUTE, async (c) => {
    const { id, muted } = c.req.valid("json");
    await muteFinding(c.env.caller.files.tree, id, muted);
    return c.body(null, 204);
  });
}
