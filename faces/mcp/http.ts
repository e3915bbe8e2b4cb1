/** The transport Streamable HTTP. Each request gets one JSON answer; the server sends nothing by itself. */
import type { Hono } from "hono";
import { type Caller, faceApp, type FaceEnv, type FaceNode, HttpError, readBody } from "../http/mod.ts";
import { Journal, newSession } from "./journal.ts";
import {
  answer,
  clientOf,
  Code,
  failure,
  HANDSHAKE_REVISIONS,
  lackingMeta,
  type Message,
  MESSAGE_BYTES_MAX,
  parseMessage,
  revisionOf,
  STATELESS_REVISION,
} from "./protocol.ts";

/** Revision 2026-07-28 has no sessions, so the requests of one token and client count as one session until this long a pause. */
const PAUSE_MS = 30 * 60 * 1000;

/** The face at /mcp. */
export function mcp(node: FaceNode): Hono<FaceEnv> {
  const journal = new Journal(node.home);
  const app = faceApp();
  app.post("/mcp", (c) => post(c.req.raw, c.env.caller, journal, node.version));
  app.all("/mcp", () => {
    throw new HttpError(405, "EOPNOTSUPP", "MCP takes POST only", { Allow: "POST" });
  });
  return app;
}

async function post(request: Request, caller: Caller, journal: Journal, version: string): Promise<Response> {
  const { user, scopes, tokenId, files } = caller;
  const message = parseMessage(await readBody(request, MESSAGE_BYTES_MAX));
  if (!("method" in message)) return Response.json(message, { status: 400 });
  if (message.id === undefined) return new Response(null, { status: 202 });
  const isNewest = request.headers.get("MCP-Protocol-Version") === STATELESS_REVISION &&
    message.method !== "initialize";
  const malformed = isNewest && lackingMeta(message);
  if (malformed) return Response.json(malformed, { status: 400 });
  const header = mismatchedHeader(request.headers, message);
  if (header) {
    return Response.json(
      failure(message.id, Code.HEADER_MISMATCH, `The header ${header} does not fit the body`),
      { status: 400 },
    );
  }

  const client = clientOf(message);
  const start = () => journal.start(newSession({ user, scopes, tokenId, client }));
  const isStateless = revisionOf(message) !== undefined;
  const id = isStateless ? null : request.headers.get("Mcp-Session-Id");
  const session = message.method === "initialize" ? start() : id ? journal.find(id) : undefined;
  if (id && session?.tokenId !== tokenId) {
    return Response.json(failure(message.id, Code.INVALID_REQUEST, "No such session: initialize again"), {
      status: 404,
    });
  }
  const agent = () => ({
    files,
    journal,
    session: session ?? journal.recent(tokenId, client, Date.now() - PAUSE_MS) ?? start(),
  });
  const reply = await answer(message, { version, scopes, agent }, request.signal);
  const code = isStateless ? reply.error?.code : undefined;
  return Response.json(reply, {
    status: code === Code.METHOD_NOT_FOUND ? 404 : code === Code.UNSUPPORTED_REVISION ? 400 : 200,
    headers: session && { "Mcp-Session-Id": session.id },
  });
}

/** Gateways decide by these headers, so they must say what the body does. */
function mismatchedHeader(headers: Headers, message: Message): string | undefined {
  const revision = revisionOf(message);
  const said = headers.get("MCP-Protocol-Version");
  if (revision === undefined) {
    const isKnown = said === null || message.method === "initialize" || HANDSHAKE_REVISIONS.includes(said);
    return isKnown ? undefined : "MCP-Protocol-Version";
  }
  if (said !== revision) return "MCP-Protocol-Version";
  if (headers.get("Mcp-Method") !== message.method) return "Mcp-Method";
  if (message.method === "tools/call" && decoded(headers.get("Mcp-Name")) !== message.params.name) {
    return "Mcp-Name";
  }
}

/** A value may be sent as `=?base64?…?=`. Null if that is not base64. */
function decoded(value: string | null): string | null {
  const [, base64] = /^=\?base64\?(.*)\?=$/.exec(value ?? "") ?? [];
  try {
    return base64 === undefined ? value : new TextDecoder().decode(Uint8Array.fromBase64(base64));
  } catch {
    return null;
  }
}
