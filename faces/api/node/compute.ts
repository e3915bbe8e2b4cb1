import { createRoute, z } from "@hono/zod-openapi";
import { bodyOf } from "../../http/mod.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { reasonOf } from "../../../os/mod.ts";
import { type Api, json, TreePath } from "../schemas.ts";
import { load } from "./lazy.ts";

const tags = ["computing"];
const path = "/api/v1/run/{pipeline}";
const params = z.object({
  pipeline: z.string().openapi({ description: "As below /x", example: "csv2json,jq:.[0]" }),
});
const content = { "application/octet-stream": { schema: z.string().openapi({ format: "binary" }) } };
const responses = {
  200: { description: "The output. A run that fails after its first bytes breaks the connection", content },
};
const ASKED_MAX = 16;

const Value = z.union([z.string(), z.number(), z.boolean()]);
const Parameter = z.object({
  name: z.string(),
  type: z.string(),
  description: z.string().optional(),
  default: Value.optional(),
  values: z.array(Value).optional(),
  plain: z.boolean().optional().describe("A string that is text, and not code"),
}).openapi("Parameter");

const Translator = z.object({
  name: z.string(),
  origin: z.enum(["installed", "built-in"]),
  state: z.string(),
  version: z.string().optional(),
  description: z.string(),
  input: z.array(z.string()).describe("Media types"),
  output: z.string().optional(),
  parameters: z.array(Parameter),
}).openapi("Translator");

const LIST = createRoute({
  method: "get",
  path: "/api/v1/translators",
  operationId: "listTranslators",
  tags,
  summary: "List the translators and their parameters",
  responses: { 200: json(z.object({ translators: z.array(Translator) }).openapi("Translators"), "By name") },
});

const RUN = createRoute({
  method: "post",
  path,
  operationId: "run",
  tags,
  summary: "Run a pipeline on the request's body",
  request: { params, body: { content } },
  responses,
});

const RUN_FILE = createRoute({
  method: "get",
  path,
  operationId: "runOnFile",
  tags,
  summary: "Run a pipeline on a file of the tree",
  description: "The header Lux9-Notes has what the translators had to guess, percent-encoded.",
  request: {
    params,
    query: z.object({
      path: TreePath,
      fetch: z.enum(["true", "false"]).optional().describe(
        "With false, 409 if the result is not cached and a volume with a cache limit has evicted the file",
      ),
    }),
  },
  responses,
});

export function computeRoutes(api: Api): void {
  api.openapi(LIST, async (c) => {
    const { tree } = c.env.caller.files;
    const { modulesOf, statusOf } = await load("client/modules");
    const translators = await mapConcurrently(
      [...await modulesOf(tree)],
      ASKED_MAX,
      async ([name, origin]) => {
        const status = await statusOf(tree, name).catch((thrown) => ({
          state: "broken",
          description: reasonOf(thrown),
          input: [],
          parameters: [],
        }));
        return Translator.parse({ ...status, name, origin });
      },
    );
    return c.json({ translators }, 200);
  });
  api.openapi(RUN, async (c) => {
    const { run } = await load("run");
    return await run(c.env.caller.files.tree, c.req.valid("param").pipeline, bodyOf(c.req.raw), c.req.raw);
  });
  api.openapi(RUN_FILE, async (c) => {
    const { refuseFetch, run } = await load("run");
    const { tree } = c.env.caller.files;
    const { pipeline } = c.req.valid("param");
    const { path, fetch } = c.req.valid("query");
    if (fetch === "false") await refuseFetch(tree, pipeline, path);
    return await run(tree, pipeline, path, c.req.raw);
  });
}
