import { createRoute, z } from "@hono/zod-openapi";
import { NineError } from "../../os/mod.ts";
import type { Caller } from "../http/mod.ts";
import { sendZip } from "../zip/mod.ts";
import { type Api, json, jsonBody, TreePath } from "./schemas.ts";

const PATH = "/api/v1/zip";
const SELECTION_MS = 600_000;
/** Of one token. The oldest is dropped first. */
const SELECTIONS_MAX = 8;

const Selection = z.strictObject({
  path: TreePath,
  names: z.array(z.string().max(255).regex(/^(?!\.\.?$)[^/\0]+$/, "Write a name in the folder, not a path"))
    .min(1).max(50_000),
}).openapi("Selection");

const ZIP = createRoute({
  method: "get",
  path: PATH,
  operationId: "readZip",
  tags: ["files"],
  summary: "Download a directory as a zip archive",
  request: {
    query: z.object({ path: TreePath, selection: z.uuid().optional().describe("From selectForZip") }),
  },
  responses: {
    200: {
      description: "The archive. A file in it names the files that could not be read",
      content: { "application/octet-stream": { schema: z.string().openapi({ format: "binary" }) } },
    },
  },
});

const SELECT = createRoute({
  method: "post",
  path: PATH,
  operationId: "selectForZip",
  tags: ["files"],
  summary: "Choose names in a directory for a zip archive",
  request: { body: jsonBody(Selection) },
  responses: {
    200: json(
      z.object({ url: z.string() }).openapi("ZipAddress"),
      "The archive is there for ten minutes, with the same token",
    ),
  },
});

/** A browser saves a download only from a GET, and a URL has no room for thousands of names. So a selection takes two requests. */
export function zipRoutes(api: Api): void {
  const selections = new WeakMap<Caller, Map<string, readonly string[]>>();
  api.openapi(ZIP, async (c) => {
    const { path, selection } = c.req.valid("query");
    const names = selection === undefined ? undefined : selections.get(c.env.caller)?.get(selection);
    if (selection !== undefined && !names) {
      throw new NineError("ENOENT", "The selection has expired: select the files again");
    }
    return await sendZip(c.env.caller.files, path, { names });
  });
  api.openapi(SELECT, (c) => {
    const { path, names } = c.req.valid("json");
    const kept = selections.getOrInsert(c.env.caller, new Map());
    if (kept.size === SELECTIONS_MAX) kept.delete(kept.keys().next().value!);
    const selection = crypto.randomUUID();
    kept.set(selection, names);
    setTimeout(() => kept.delete(selection), SELECTION_MS);
    return c.json({ url: `${c.env.base}${PATH}?${new URLSearchParams({ path, selection })}` }, 200);
  });
}
