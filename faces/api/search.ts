import { createRoute, z } from "@hono/zod-openapi";
import { HITS_MAX, search, WORDS_LENGTH_MAX } from "../client/search/mod.ts";
import { type Api, FileInfoSchema, json, TreePath } from "./schemas.ts";

const { path, name, type, size, modified } = FileInfoSchema.shape;
const Hit = z.object({
  path,
  name,
  type,
  size,
  modified,
  excerpt: z.string().describe("A line of the text around the words. Empty if they are only in the name"),
  marks: z.array(z.array(z.int()).length(2)).describe("Start and end of each match in it, in UTF-16 units"),
}).openapi("Hit");

const Hits = z.object({
  hits: z.array(Hit),
  more: z.boolean().describe("There are more hits than the limit"),
  complete: z.boolean().describe("False while the index catches up: ask again, unless there is trouble"),
  absent: z.int().optional().describe(
    "At least so many files were searched only by name: their contents are elsewhere",
  ),
  cut: z.int().optional().describe("At least so many files were searched only in their first 4 MiB of text"),
  trouble: z.string().optional().describe("Why hits may be missing"),
}).openapi("Hits");

const SEARCH = createRoute({
  method: "get",
  path: "/api/v1/search/contents",
  operationId: "searchContents",
  tags: ["files"],
  summary: "Find files by words in their names and contents",
  request: {
    query: z.object({
      words: z.string().min(1).max(WORDS_LENGTH_MAX).describe(
        'All must occur. "a b" is a phrase, and a* a prefix',
      ),
      path: TreePath.optional(),
      limit: z.coerce.number().int().min(1).max(HITS_MAX).default(20),
    }),
  },
  responses: { 200: json(Hits, "The files that you may read, the best first") },
});

export function searchRoutes(api: Api): void {
  api.openapi(SEARCH, async (c) => c.json(await search(c.env.caller.files.tree, c.req.valid("query")), 200));
}
