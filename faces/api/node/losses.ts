import { createRoute, z } from "@hono/zod-openapi";
import { ask } from "../../client/control/mod.ts";
import { type Api, json } from "../schemas.ts";
import { Word } from "./word.ts";

const Losses = z.object({
  warnings: z.array(z.string()).describe(
    "Each names contents that would become unreachable, and how to keep them",
  ),
}).openapi("Losses");

const REVOCATION = createRoute({
  method: "get",
  path: "/api/v1/mesh/members/{name}/losses",
  operationId: "revocationLosses",
  tags: ["mesh"],
  summary: "What would become unreachable without a node",
  description: "Ask before revoking it. A revocation is never refused for these reasons.",
  request: { params: z.object({ name: Word }) },
  responses: { 200: json(Losses, "The warnings of lux9 mesh revoke --dry-run") },
});

export function lossRoutes(api: Api): void {
  api.openapi(REVOCATION, async (c) => {
    const answer = await ask(c.env.caller.files.tree, ["revoking", c.req.valid("param").name], "/vaults.ctl");
    const losses: { text: string }[] = JSON.parse(answer);
    return c.json({ warnings: losses.map(({ text }) => text) }, 200);
  });
}
