import { createRoute, z } from "@hono/zod-openapi";
import { askServers } from "../../client/control/mod.ts";
import { type Api, json } from "../schemas.ts";

const tags = ["servers"];

const Server = z.object({
  name: z.string(),
  at: z.string().nullable().describe("Where it is mounted"),
  kind: z.enum(["module", "exec", "builtin"]),
  source: z.string(),
  state: z.string(),
  pid: z.int().nullable(),
  restarts: z.int(),
  version: z.string().nullable(),
  trouble: z.string().optional(),
}).openapi("Server");

const LIST = createRoute({
  method: "get",
  path: "/api/v1/servers",
  operationId: "listServers",
  tags,
  summary: "List the servers; for the owner only",
  responses: {
    200: json(z.object({ servers: z.array(Server) }).openapi("Servers"), "As lux9 server ls --json"),
  },
});

const ORDER = createRoute({
  method: "post",
  path: "/api/v1/servers/{name}/{action}",
  operationId: "commandServer",
  tags,
  summary: "Start, stop or restart a server",
  request: {
    params: z.object({
      name: z.string().regex(/^[\w.-]{1,200}$/, "Write the name of a server"),
      action: z.enum(["start", "stop", "restart"]),
    }),
  },
  responses: { 200: json(Server, "The server, once it answers or has stopped") },
});

export function serverRoutes(api: Api): void {
  api.openapi(LIST, async (c) => {
    return c.json({ servers: Server.array().parse(await askServers(c.env.caller.files.tree, ["ls"])) }, 200);
  });
  api.openapi(ORDER, async (c) => {
    const { name, action } = c.req.valid("param");
    return c.json(Server.parse(await askServers(c.env.caller.files.tree, [action, name])), 200);
  });
}
