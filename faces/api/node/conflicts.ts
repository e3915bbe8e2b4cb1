import { createRoute, z } from "@hono/zod-openapi";
import { lostName } from "../../../state/entries/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { checkCondition, type Files } from "../../client/files/mod.ts";
import type { Caller } from "../../http/mod.ts";
import { type Api, json, jsonBody, TreePath } from "../schemas.ts";
import { load } from "./lazy.ts";

const tags = ["conflicts"];
const LISTED_MAX = 1000;

const Conflict = z.object({
  path: z.string().describe("The conflict file, which has the other version"),
  of: z.string().describe("The file with the current version"),
  time: z.iso.datetime(),
  size: z.int().openapi({ format: "int64" }),
  node: z.string().optional().describe("The machine that wrote the other version"),
  ofNode: z.string().optional().describe("The machine that wrote the current version"),
}).openapi("Conflict");
const Conflicts = z.object({ conflicts: z.array(Conflict), complete: z.boolean() }).openapi("Conflicts");

const Resolution = z.strictObject({
  path: TreePath,
  keep: z.enum(["current", "other", "both"]),
  to: TreePath.optional().describe("For both: the new path of the other version"),
  currentEtag: z.string().optional().describe("Only if the current file has this version"),
  otherEtag: z.string().optional().describe("Only if the conflict file has this version"),
}).openapi("Resolution");

const LIST = createRoute({
  method: "get",
  path: "/api/v1/conflicts",
  operationId: "listConflicts",
  tags,
  summary: "List conflict files",
  responses: { 200: json(Conflicts, `At most ${LISTED_MAX}`) },
});

const RESOLVE = createRoute({
  method: "post",
  path: "/api/v1/conflicts/resolve",
  operationId: "resolveConflict",
  tags,
  summary: "Keep one version or both. To merge, write the current file and keep it",
  request: { body: jsonBody(Resolution) },
  responses: { 204: { description: "It is resolved" } },
});

export function conflictRoutes(api: Api): void {
  api.openapi(LIST, async (c) => c.json(await list(c.env.caller), 200));
  api.openapi(RESOLVE, async (c) => {
    const resolution = c.req.valid("json");
    // A long name is cut in the conflict file's name, so the list knows best.
    const found = (await list(c.env.caller)).conflicts.find(({ path }) => path === resolution.path);
    if (!found) throw new NineError("ENOENT", `${resolution.path} is not in the list of conflicts`);
    await resolve(c.env.caller.files, found.of, resolution);
    return c.body(null, 204);
  });
}

/** A volume tells its conflicts to the owner only. Others search the names that they may see. */
async function list({ isOwner, files }: Caller): Promise<z.infer<typeof Conflicts>> {
  if (isOwner) {
    const all = await (await load("client/conflicts")).conflictsIn(files.tree);
    const conflicts = all.slice(0, LISTED_MAX).map(({ path, of, sec, size, node, ofNode }) => ({
      path,
      of,
      size,
      node,
      ofNode,
      time: new Date(sec * 1000).toJSON() ?? new Date(0).toJSON(),
    }));
    return { conflicts, complete: all.length <= LISTED_MAX };
  }
  const { entries, complete } = await files.search("/", ".conflict-", { limit: LISTED_MAX });
  const conflicts = entries.flatMap(({ path, name, modified: time, size }) => {
    const lost = lostName(name);
    return lost === undefined ? [] : [{ path, of: path.slice(0, -name.length) + lost, time, size }];
  });
  return { conflicts, complete };
}

async function resolve(
  files: Files,
  of: string,
  { path, keep, to, currentEtag, otherEtag }: z.infer<typeof Resolution>,
): Promise<void> {
  if (currentEtag) checkCondition({ ifMatch: [currentEtag] }, of, await files.find(of));
  if (otherEtag) checkCondition({ ifMatch: [otherEtag] }, path, await files.find(path));
  const { companionsOf, discard, replaceWith } = await load("client/conflicts");
  if (keep === "current") return await discard(files.tree, path);
  if (keep === "other") return await replaceWith(files.tree, path, of);
  if (to === undefined) {
    throw new NineError("EINVAL", 'To keep both, give the new path of the other version as "to"');
  }
  const companions = await companionsOf(files.tree, path);
  await files.move(path, to);
  for (const suffix of companions) await files.move(path + suffix, to + suffix);
}
