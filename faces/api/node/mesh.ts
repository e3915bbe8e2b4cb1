import { createRoute, z } from "@hono/zod-openapi";
import { duration } from "../../../lib/amount_schemas.ts";
import { NineError, type Tree } from "../../../9p/mod.ts";
import { order } from "../../client/control/mod.ts";
import type { Inviter } from "../../client/invitation/mod.ts";
import { type Api, json, jsonBody } from "../schemas.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { load } from "./lazy.ts";
import { Word } from "./word.ts";
import type { FaceNode } from "../../http/mod.ts";

const tags = ["mesh"];
const text = z.string();
const Role = z.enum(["admin", "member", "reader", "relay", "vault"]);
const ShownRole = z.enum([...Role.options, "guest"]);

const Member = z.looseObject({
  name: text,
  role: ShownRole,
  way: text.describe("self, away, or how it is reached"),
  latencyMs: z.number().optional(),
  since: text.optional(),
  trouble: text.optional(),
  isKeyShared: z.boolean().optional(),
}).openapi("Member");

const Amount = z.object({ files: z.int(), bytes: z.int() }).openapi("FilesAndBytes");

const Copy = z.looseObject({
  node: text,
  state: z.enum(["equal", "differs", "exchanging", "failed", "unchecked", "away"]),
  equalAt: text.optional(),
  behind: z.int().optional().describe("Records that it lacks; negative where this node lacks some"),
  lacks: Amount.optional().describe("The changed files in these records"),
  missing: Amount.optional().describe("Current files whose contents it has not got"),
  reason: text.optional(),
  isPaused: z.boolean().optional().describe("That node has paused the volume"),
  isReceiveOnly: z.boolean().optional().describe("That node refuses local changes"),
}).openapi("VolumeCopy");

const Flow = z.object({
  bytes: z.int().describe("Since the node started"),
  bytesPerSecond: z.int(),
  bytesSoFar: z.int().optional().describe("Of the running transfer, if there is one"),
}).openapi("Flow");

const SharedVolume = z.looseObject({
  name: text,
  holders: z.array(text),
  here: z.looseObject({
    state: text,
    reason: text.optional(),
    isEqual: z.boolean().optional().describe(
      "This node could be destroyed without the loss of a current file",
    ),
    unsent: Amount.optional().describe("Writes that no other node can have yet"),
    complete: z.array(text).optional().describe("Nodes that have the contents of all current files"),
    gaps: z.array(z.looseObject({ stage: text, state: text, node: text.optional() })).optional().describe(
      "Synced folders, here or on that node, that are not in sync",
    ),
    isPaused: z.boolean().optional().describe("Nothing is sent or received"),
    isReceiveOnly: z.boolean().optional().describe("Local changes are refused"),
    transfers: z.array(z.object({ node: text, received: Flow, sent: Flow })).optional(),
    copies: z.array(Copy),
  }).optional(),
}).openapi("SharedVolume");

const Mesh = z.looseObject({
  mesh: text,
  node: text,
  role: ShownRole,
  state: z.enum(["running", "paused", "removed"]),
  members: z.array(Member),
  volumes: z.array(SharedVolume),
}).openapi("Mesh");

const Terms = z.strictObject({
  role: Role.default("member"),
  seconds: duration("s", z.int().min(1).max(365 * 86_400)).default(3600).describe("How long it holds"),
  uses: z.int().min(1).max(1024).default(1),
}).openapi("InvitationTerms");

const Invitation = z.object({
  invitation: text.describe("For lux9 join"),
  expires: z.iso.datetime(),
  qrSvg: text,
}).openapi("Invitation");

const STATUS = createRoute({
  method: "get",
  path: "/api/v1/mesh",
  operationId: "meshStatus",
  tags,
  summary: "Who is here, who is behind and why",
  responses: { 200: json(Mesh, "As lux9 mesh status --json") },
});

const INVITE = createRoute({
  method: "post",
  path: "/api/v1/mesh/invitations",
  operationId: "invite",
  tags,
  summary: "Invite a node",
  request: { body: jsonBody(Terms) },
  responses: { 201: json(Invitation, "Whoever has it can join") },
});

const REVOKE = createRoute({
  method: "delete",
  path: "/api/v1/mesh/members/{name}",
  operationId: "revokeMember",
  tags,
  summary: "Remove a node from the mesh",
  description: "The open invitations are cancelled, except one that replaces it. " +
    "Its changes that no other node has are lost. If it is away, this node first reads its own vaults. " +
    "A vault that cannot be read does not prevent the removal, and is named in /log/errors.",
  request: { params: z.object({ name: Word }) },
  responses: { 204: { description: "It is removed" } },
});

const FORGET = createRoute({
  method: "delete",
  path: "/api/v1/mesh",
  operationId: "forgetMesh",
  tags,
  summary: "Forget a mesh that has removed this node",
  responses: { 204: { description: "The node is in no mesh, and keeps its files" } },
});

export function meshRoutes(api: Api, node: FaceNode): void {
  api.openapi(FORGET, async (c) => {
    const { tree } = c.env.caller.files;
    if ((await statusOf(tree)).state !== "removed") {
      throw new NineError("EINVAL", "This node is still a member: lux9 mesh leave takes it out of its mesh");
    }
    await order(tree, ["mesh", "leave"], "/ctl");
    return c.body(null, 204);
  });
  api.openapi(STATUS, async (c) => c.json(await statusOf(c.env.caller.files.tree), 200));
  api.openapi(INVITE, async (c) => {
    const { tree } = c.env.caller.files;
    const { role, seconds, uses } = c.req.valid("json");
    const until = Math.floor(Date.now() / 1000) + seconds;
    const [{ createInvitation, tieInvitation }, { renderSVG }] = await Promise.all([
      load("client/invitation"),
      import("uqr"),
    ]);
    const invitation = await createInvitation(tree, await statusOf(tree), { role, until, uses });
    await tieInvitation(tree, invitation, node.folder, c.env.caller.token);
    // Capital letters make a smaller picture, and mean the same.
    const qrSvg = renderSVG(invitation.toUpperCase(), { border: 4 });
    return c.json({ invitation, expires: new Date(until * 1000).toISOString(), qrSvg }, 201);
  });
  api.openapi(REVOKE, async (c) => {
    await order(c.env.caller.files.tree, ["mesh", "revoke", c.req.valid("param").name], "/ctl");
    return c.body(null, 204);
  });
}

async function statusOf(tree: Tree): Promise<z.infer<typeof Mesh> & Inviter> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
  if (text !== undefined) return JSON.parse(text);
  throw new NineError("ENOENT", "This node is in no mesh: lux9 mesh init NAME founds one");
}
