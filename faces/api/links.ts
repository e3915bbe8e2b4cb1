import { createRoute, z } from "@hono/zod-openapi";
import { reachableSite } from "../../lib/io/reachable.ts";
import { addressOf, markMissing, ShareLinks } from "../access/mod.ts";
import { documentsToLink } from "../client/documents/mod.ts";
import type { FaceNode } from "../http/mod.ts";
import { type Api, json, jsonBody, TreePath } from "./schemas.ts";

const tags = ["links"];
const path = "/api/v1/links";

const automerge = z.enum(["read", "write"]).optional().describe(
  "Makes it a WebSocket link for automerge-repo clients, with this right",
);
const hidden = z.boolean().optional().describe("A link to a folder also shows names that begin with a dot");
const fields = {
  id: z.string(),
  path: z.string(),
  user: z.string().optional().describe("Whose rights it uses. Absent: the node's owner"),
  created: z.iso.datetime(),
  expires: z.iso.datetime(),
  automerge,
  hidden,
  document: z.string().optional().describe("The Automerge URL of the one document that it covers"),
};
const Link = z.object({
  ...fields,
  isMissing: z.boolean().optional().describe("Its file or folder is not at its path now, as after a rename"),
}).openapi("Link");
const NewLink = z.object({
  ...fields,
  url: z.string().describe("A path on this host. It is not shown again"),
  publicUrl: z.string().optional().describe(
    "The whole address for other machines. Absent if they can reach no listener",
  ),
})
  .openapi("NewLink");

const WantedLink = z.strictObject({
  path: TreePath,
  automerge,
  hidden,
  expires: z.iso.datetime({ offset: true }).optional()
    .describe("Within a year; by default in a week. A link also ends with the token that made it"),
}).openapi("WantedLink");

const CREATE = createRoute({
  method: "post",
  path,
  operationId: "createLink",
  tags,
  summary: "Make a link by which anybody reads a file or directory",
  request: { body: jsonBody(WantedLink) },
  responses: { 201: json(NewLink, "The link") },
});

const LIST = createRoute({
  method: "get",
  path,
  operationId: "listLinks",
  tags,
  summary: "List your links, or those to one path",
  request: { query: z.object({ path: TreePath.optional() }) },
  responses: { 200: json(z.object({ links: z.array(Link) }).openapi("Links"), "Oldest first") },
});

const REVOKE = createRoute({
  method: "delete",
  path: `${path}/{id}`,
  operationId: "revokeLink",
  tags,
  summary: "End a link, and its downloads",
  request: { params: z.object({ id: z.string().max(100) }) },
  responses: { 204: { description: "It has ended" } },
});

/** Share links. `faces/share_link` serves them. */
export function linkRoutes(api: Api, { folder, hasUser, outerUrls, connectAsOwner }: FaceNode): void {
  const links = new ShareLinks(folder);
  api.openapi(CREATE, async (c) => {
    const { path, expires, automerge, hidden } = c.req.valid("json");
    const { files, token } = c.env.caller;
    await using ownersTree = automerge && await connectAsOwner();
    const documents = ownersTree &&
      await documentsToLink(files.tree, ownersTree, path, automerge === "write");
    const link = await links.create(
      files.tree,
      { path, documents, hidden, expires: expires ? new Date(expires) : undefined },
      token,
    );
    const site = reachableSite(outerUrls());
    return c.json({ ...link, url: c.env.base + link.url, publicUrl: site && addressOf(site, link) }, 201);
  });
  api.openapi(LIST, async (c) => {
    const { path } = c.req.valid("query");
    const { files, token } = c.env.caller;
    const listed = links.list(token).filter((link) => hasUser(link.user) && (!path || link.path === path));
    return c.json({ links: await markMissing(files.tree, listed, links) }, 200);
  });
  api.openapi(REVOKE, async (c) => {
    await links.revoke(c.req.valid("param").id, c.env.caller.token);
    return c.body(null, 204);
  });
}
