import { createRoute, z } from "@hono/zod-openapi";
import { type Api, FileInfoSchema, json, jsonBody, TreePath } from "./schemas.ts";
import { checkKeepsSync } from "../client/places/mod.ts";

const tags = ["files"];
const AtPath = z.object({ path: TreePath });
const entries = z.array(FileInfoSchema);
const limit = (usual: number, max: number) => z.coerce.number().int().min(1).max(max).default(usual);
const INFO = { 200: json(FileInfoSchema, "The file as it is now") };

const Listing = z.object({
  entries,
  next: z.string().optional().describe("The cursor of the next page. The last page has none"),
}).openapi("Listing");

const Found = z.object({
  entries,
  complete: z.boolean().describe("False if the search stopped at its limit, or after 10 s"),
}).openapi("Found");

const NewDirectory = z.strictObject({
  path: TreePath,
  parents: z.boolean().optional().describe("As mkdir -p"),
}).openapi("NewDirectory");

const Transfer = z.strictObject({
  from: TreePath,
  to: TreePath,
  overwrite: z.boolean().optional().describe("Replace what is there, also a whole directory"),
  etag: z.string().optional().describe("Only if the source has this version"),
  force: z.boolean().optional().describe(
    "Also if that stops the sync of a folder; else 409. Default: true, except for a browser's sign-in",
  ),
}).openapi("Transfer");

const Attributes = z.object({ attributes: z.record(z.string(), z.string()) }).openapi("Attributes");

const FileChange = z.strictObject({
  mode: z.int().min(0).max(0o777).optional().describe("Permission bits: 420 is 0644"),
  modified: z.iso.datetime({ offset: true }).optional(),
  attributes: z.record(z.string().max(255), z.string().max(65_536).nullable()).optional()
    .describe("Extended attributes named user.*; null removes one"),
}).openapi("FileChange");

const STAT = createRoute({
  method: "get",
  path: "/api/v1/stat",
  operationId: "stat",
  tags,
  summary: "Describe a file or directory",
  request: {
    query: AtPath.extend({
      follow: z.enum(["true", "false"]).optional().describe(
        "false describes a symbolic link itself, and not its target",
      ),
    }),
  },
  responses: INFO,
});

const LIST = createRoute({
  method: "get",
  path: "/api/v1/list",
  operationId: "listDirectory",
  tags,
  summary: "List a directory, a page at a time",
  request: {
    query: AtPath.extend({
      cursor: z.string().optional(),
      limit: limit(1000, 10_000),
      sort: z.enum(["name"]).optional().describe(
        "Directories first, then by name, with numbers by their value. Unsorted is faster",
      ),
    }),
  },
  responses: { 200: json(Listing, "One page") },
});

const SEARCH = createRoute({
  method: "get",
  path: "/api/v1/search",
  operationId: "search",
  tags,
  summary: "Find files below a directory by a part of their name or a pattern such as *.pdf, in any case",
  request: { query: AtPath.extend({ name: z.string().min(1).max(255), limit: limit(100, 1000) }) },
  responses: { 200: json(Found, "The files, nearest first") },
});

const MKDIR = createRoute({
  method: "post",
  path: "/api/v1/mkdir",
  operationId: "makeDirectory",
  tags,
  summary: "Make a directory",
  request: { body: jsonBody(NewDirectory) },
  responses: INFO,
});

const transfer = (verb: "move" | "copy") =>
  createRoute({
    method: "post",
    path: `/api/v1/${verb}`,
    operationId: verb,
    tags,
    summary: `${verb === "move" ? "Move" : "Copy"} a file or directory`,
    request: { body: jsonBody(Transfer) },
    responses: INFO,
  });

const ATTRIBUTES = createRoute({
  method: "get",
  path: "/api/v1/attributes",
  operationId: "getAttributes",
  tags,
  summary: "Read the extended attributes named user.*",
  request: { query: AtPath },
  responses: { 200: json(Attributes, "The attributes, as text") },
});

const CHANGE = createRoute({
  method: "patch",
  path: "/api/v1/attributes",
  operationId: "changeAttributes",
  tags,
  summary: "Change permission bits, the time of modification or extended attributes",
  request: { query: AtPath, body: jsonBody(FileChange) },
  responses: INFO,
});

/** Names and attributes of files. */
export function fileRoutes(api: Api): void {
  api.openapi(STAT, async (c) => {
    const { path, follow } = c.req.valid("query");
    return c.json(await c.env.caller.files.stat(path, { follow: follow !== "false" }), 200);
  });
  api.openapi(LIST, async (c) => {
    const { path, ...page } = c.req.valid("query");
    return c.json(await c.env.caller.files.list(path, page), 200);
  });
  api.openapi(SEARCH, async (c) => {
    const { path, name, limit } = c.req.valid("query");
    return c.json(await c.env.caller.files.search(path, name, { limit }), 200);
  });
  api.openapi(MKDIR, async (c) => {
    const { path, parents } = c.req.valid("json");
    return c.json(await c.env.caller.files.mkdir(path, { parents }), 200);
  });
  for (const verb of ["move", "copy"] as const) {
    api.openapi(transfer(verb), async (c) => {
      // As documented, only a browser has to say `force`.
      const isBrowser = c.env.caller.token.kind === "session";
      const { from, to, overwrite, etag, force = !isBrowser } = c.req.valid("json");
      const { tree } = c.env.caller.files;
      const remedy = isBrowser ? "Try again to confirm that" : 'To do it anyway, send "force": true';
      if (!force && verb === "move") await checkKeepsSync(tree, from, "Moving", remedy);
      if (!force && overwrite) await checkKeepsSync(tree, to, "Replacing", remedy);
      const ifMatch = etag === undefined ? undefined : [etag];
      return c.json((await c.env.caller.files[verb](from, to, { overwrite, ifMatch })).info, 200);
    });
  }
  api.openapi(ATTRIBUTES, async (c) => {
    return c.json({ attributes: await c.env.caller.files.attributes(c.req.valid("query").path) }, 200);
  });
  api.openapi(CHANGE, async (c) => {
    const { modified, ...others } = c.req.valid("json");
    const change = { ...others, modified: modified === undefined ? undefined : new Date(modified) };
    return c.json(await c.env.caller.files.change(c.req.valid("query").path, change), 200);
  });
}
