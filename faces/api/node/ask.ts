import { createRoute, z } from "@hono/zod-openapi";
import type { FaceNode } from "../../http/mod.ts";
import { type Api, json, jsonBody } from "../schemas.ts";
import { load } from "./lazy.ts";

const words = z.array(z.string()).readonly();

const Plan = z.object({
  argv: words.describe("The words after lux9"),
  command: z.string().describe("The same, quoted for a shell"),
  summary: z.string(),
  intent: z.string().describe("The kind of plan, whatever its operands"),
  changes: z.boolean(),
  undoable: z.boolean().describe("lux9 undo takes it back, if lux9 ask ran it"),
  undo: z.string().describe("How it is undone, or why it cannot be"),
  paths: words.describe("The paths of the tree that it names"),
  missing: words.describe("Words of argv, such as NODE, that the request left open"),
  notes: words.describe("Warnings"),
}).openapi("Plan");

const Plans = z.object({
  request: z.string(),
  question: z.string().optional().describe("The request is asked back, and has no plans"),
  page: z.string().optional().describe(
    "The page of the manual for a how-to question or a request without a plan",
  ),
  section: z.string().optional().describe("The heading of the section to read on that page"),
  plans: z.array(Plan).describe("Up to three, the best one first"),
}).openapi("Plans");

const ASK = createRoute({
  method: "post",
  path: "/api/v1/ask",
  operationId: "ask",
  tags: ["ask"],
  summary: "Turn a request in plain words into commands, and run none",
  request: {
    body: jsonBody(
      z.strictObject({ request: z.string().openapi({ example: "what is taking up space" }) }).openapi(
        "Asking",
      ),
    ),
  },
  responses: { 200: json(Plans, "As lux9 ask --json") },
});

export function askRoutes(api: Api, { home }: FaceNode): void {
  api.openapi(ASK, async (c) => {
    const { planRequest, readChoices, shownOf } = await load("ask");
    const { files: { tree }, isOwner } = c.env.caller;
    const choices = isOwner ? await readChoices(home) : [];
    const { answer } = await planRequest(c.req.valid("json").request, { tree, choices });
    return c.json(shownOf(answer), 200);
  });
}
