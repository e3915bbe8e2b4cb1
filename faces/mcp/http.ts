/** The transport Streamable HTTP. Each request gets one JSON answer; the server sends nothing by itself. */
import {
  createMcpHandler,
  isInitializeRequest,
  isLegacyRequest,
  type JSONRPCRequest,
  type Server,
  WebStandardStreamableHTTPServerTransport,
} from "@modelcontextprotocol/server";
import type { Hono } from "hono";
import { type Caller, faceApp, type FaceEnv, type FaceNode, HttpError, readBody } from "../http/mod.ts";
import { Journal, newSession, type Session } from "./journal.ts";
import { failure, MESSAGE_BYTES_MAX, parseMessage } from "./message.ts";
import { clientName, toolServer } from "./tool_server.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";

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
  if (!("id" in message)) return new Response(null, { status: 202 });

  const start = (client: string) => journal.start(newSession({ user, scopes, tokenId, client }));
  const serverFor = (session?: Session) =>
    toolServer({
      version,
      scopes,
      agent: (client) => ({
        files,
        journal,
        session: session ?? journal.recent(tokenId, client, Date.now() - PAUSE_MS) ?? start(client),
      }),
    });
  const plain = withJsonTypes(request);
  if (!await isLegacyRequest(plain, message)) {
    return await createMcpHandler(() => serverFor(), { maxSubscriptions: 0 }).fetch(plain, {
      parsedBody: message,
    });
  }

  // The journal keeps the sessions, since those of the SDK would end with the node's process.
  const id = request.headers.get("Mcp-Session-Id");
  let session = id ? journal.find(id) : undefined;
  if (isInitializeRequest(message)) session = start(clientName(message.params.clientInfo));
  if (id && session?.tokenId !== tokenId) {
    return Response.json(failure(message.id, "No such session: initialize again"), { status: 404 });
  }
  const response = await answerOnce(serverFor(session), plain, message);
  if (session) response.headers.set("Mcp-Session-Id", session.id);
  return response;
}

/** The request without its body. The SDK insists on these two headers, which a script with curl seldom sends. */
function withJsonTypes({ url, method, headers, signal }: Request): Request {
  const request = new Request(url, { method, headers, signal });
  request.headers.set("Accept", "application/json, text/event-stream");
  request.headers.set("Content-Type", "application/json");
  return request;
}

/** For the revisions with a handshake, which `createMcpHandler` would answer with a stream of events. */
async function answerOnce(server: Server, request: Request, parsedBody: JSONRPCRequest): Promise<Response> {
  const transport = new WebStandardStreamableHTTPServerTransport({ enableJsonResponse: true });
  await server.connect(transport);
  try {
    return await orAborted(transport.handleRequest(request, { parsedBody }), request.signal);
  } finally {
    await server.close();
  }
}
