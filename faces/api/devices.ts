import { createRoute, z } from "@hono/zod-openapi";
import { reachableSite } from "../../lib/io/reachable.ts";
import { NineError } from "../../os/mod.ts";
import { Devices, formatScope, isLive } from "../access/mod.ts";
import { openInvitationIds, revokeDevices } from "../client/devices/mod.ts";
import type { FaceNode } from "../http/mod.ts";
import { type Api, json, jsonBody } from "./schemas.ts";

const tags = ["devices"];
const path = "/api/v1/devices";

const Dependent = z.object({
  id: z.string(),
  kind: z.enum(["link", "sign-in", "sign-in code", "invitation"]),
  name: z.string().describe("A link's path, a device's name, or an invitation's id in the mesh"),
}).openapi("DeviceDependent");

const Device = z.object({
  id: z.string(),
  kind: z.string().describe("session for a browser, or token"),
  name: z.string().optional(),
  browser: z.string().optional(),
  user: z.string().optional().describe("Absent: the node's owner"),
  scopes: z.array(z.string()).optional().describe("As /data/photos:read"),
  created: z.iso.datetime(),
  used: z.iso.datetime().optional().describe("A browser's last request, to about a minute"),
  expires: z.iso.datetime().optional(),
  isCurrent: z.boolean().describe("It sent this request"),
  hasEnded: z.boolean().describe("It has signed out or expired, but its dependents work"),
  dependents: z.array(Dependent).describe("These end when it is revoked"),
  signInToken: z.string().optional().describe(
    "The id of the token that it signed in with, which does not end with it",
  ),
  untracedLinks: z.int().describe(
    "Stored links without a recorded maker, which it may have made. They do not end with it",
  ),
}).openapi("Device");

const DeviceList = z.object({
  devices: z.array(Device),
  publicUrl: z.string().optional().describe("The node's address for other machines, if it has one"),
}).openapi("Devices");

const SignInCode = z.object({
  id: z.string(),
  url: z.string().describe("Signs in one browser. It is not shown again"),
  qrSvg: z.string(),
  expires: z.iso.datetime(),
  fingerprint: z.string().optional().describe(
    "SHA-256 of the node's own certificate authority, if it has one",
  ),
}).openapi("SignInCode");

const LIST = createRoute({
  method: "get",
  path,
  operationId: "listDevices",
  tags,
  summary: "List your signed-in browsers and your tokens",
  responses: { 200: json(DeviceList, "Oldest first. The owner sees those of all users") },
});

const ADD = createRoute({
  method: "post",
  path,
  operationId: "addDevice",
  tags,
  summary: "Make a link that signs another browser in with your rights",
  request: {
    body: jsonBody(z.strictObject({ name: z.string().trim().min(1).max(100) }).openapi("WantedDevice")),
  },
  responses: { 201: json(SignInCode, "It works once, within ten minutes") },
});

const REVOKE = createRoute({
  method: "delete",
  path: `${path}/{id}`,
  operationId: "revokeDevice",
  tags,
  summary: "End a device's access, and its links, sign-ins and unused invitations",
  request: { params: z.object({ id: z.string().max(100) }) },
  responses: { 204: { description: "They have ended" } },
});

export function deviceRoutes(api: Api, node: FaceNode): void {
  api.openapi(LIST, async (c) => {
    const devices = new Devices(node.folder);
    const rows = devices.list(c.env.caller.token).filter(({ user }) => node.hasUser(user)).map((token) => {
      const { id, kind, name, browser, user, scopes, created, expires } = token;
      const hasEnded = !isLive(token, Date.now());
      return {
        id,
        kind,
        name,
        browser,
        user,
        scopes: scopes?.map(formatScope),
        created,
        used: kind === "session" ? new Date(devices.tokens.writtenMs(id)).toISOString() : undefined,
        expires: hasEnded ? undefined : expires,
        isCurrent: id === c.env.caller.tokenId,
        hasEnded,
        dependents: devices.dependents(id),
        signInToken: devices.signInToken(id),
        untracedLinks: devices.untracedLinks(id),
      };
    });
    if (rows.some(({ dependents }) => dependents.some(({ kind }) => kind === "invitation"))) {
      await using tree = await node.connectAsOwner();
      const open = await openInvitationIds(tree);
      for (const row of rows) {
        row.dependents = row.dependents.filter(({ kind, name }) =>
          kind !== "invitation" || open.includes(name)
        );
      }
    }
    return c.json({ devices: rows, publicUrl: reachableSite(node.outerUrls()) }, 200);
  });
  api.openapi(ADD, async (c) => {
    // The gate has checked the origin. It is the address that is known to work, with a proxy's port and path.
    const origin = c.req.header("origin");
    const site = origin && reachableSite([origin + c.env.base]) || reachableSite(node.outerUrls());
    if (site === undefined) {
      throw new NineError(
        "EBUSY",
        'No other device can reach this node: add "0.0.0.0:8443,mesh-ca" to http in lux9.yaml, and run lux9 apply',
      );
    }
    const { token, text } = await new Devices(node.folder).add(c.req.valid("json").name, c.env.caller.token);
    const url = `${site}/#ticket=${text}`;
    const qrSvg = (await import("uqr")).renderSVG(url, { border: 4 });
    return c.json({
      id: token.id,
      url,
      qrSvg,
      expires: token.expires!,
      fingerprint: await node.fingerprint(),
    }, 201);
  });
  api.openapi(REVOKE, async (c) => {
    const { id } = c.req.valid("param");
    const devices = new Devices(node.folder);
    if (!devices.list(c.env.caller.token).some((one) => one.id === id)) {
      throw new NineError("ENOENT", `You have no device with the id ${JSON.stringify(id)}`);
    }
    // The caller's own connection ends if it revokes itself.
    await revokeDevices(devices, [id], node.connectAsOwner);
    return c.body(null, 204);
  });
}
