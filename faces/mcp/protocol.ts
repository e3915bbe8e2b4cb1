/**
 * The messages of a server that has only tools: https://modelcontextprotocol.io/specification. Up to revision 2025-11-25 a
 * client begins with `initialize`. From 2026-07-28 on, each request names its revision and client in `_meta`.
 */
import { z } from "zod";
import { errnoName, errnoOf, NineError, reasonOf, type Scope } from "../../9p/mod.ts";
import type { Files } from "../files/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { explained } from "../http/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import type { Agent } from "./change.ts";
import { READING_TOOLS } from "./reading_tools.ts";
import type { Content, Tool } from "./tool.ts";
import { WRITING_TOOLS } from "./writing_tools.ts";

export const STATELESS_REVISION = "2026-07-28";
export const HANDSHAKE_REVISIONS = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"];
const REVISIONS = [STATELESS_REVISION, ...HANDSHAKE_REVISIONS];

export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Clients give up after 60 s. */
const READ_MS_MAX = 30_000;

export const Code = {
  PARSE_ERROR: -32700,
  INVALID_REQUEST: -32600,
  METHOD_NOT_FOUND: -32601,
  INVALID_PARAMS: -32602,
  HEADER_MISMATCH: -32020,
  UNSUPPORTED_REVISION: -32022,
} as const;

const Id = z.union([z.string(), z.number()]);
const ClientInfo = z.object({ name: z.string() });
const Message = z.object({
  jsonrpc: z.literal("2.0"),
  id: Id.optional(),
  method: z.string().max(256),
  params: z.object({
    name: z.string().max(256),
    arguments: z.unknown(),
    requestId: Id,
    protocolVersion: z.string(),
    clientInfo: ClientInfo,
    _meta: z.object({
      "io.modelcontextprotocol/protocolVersion": z.string().max(64),
      "io.modelcontextprotocol/clientInfo": ClientInfo,
      "io.modelcontextprotocol/clientCapabilities": z.unknown(),
    }).partial(),
  }).partial().default({}),
});
/** A request; without an id, a notification. */
export type Message = z.output<typeof Message>;

export interface Reply {
  readonly jsonrpc: "2.0";
  readonly id: string | number | null;
  readonly result?: object;
  readonly error?: { readonly code: number; readonly message: string; readonly data?: unknown };
}

export interface Server {
  /** Of Lux9. */
  readonly version: string;
  readonly scopes: readonly Scope[] | undefined;
  /** Tells the agent that the scopes leave out some of the user's folders. */
  readonly scopeNotice?: string;
  /** Called for each use of a tool. */
  agent(): Agent | Promise<Agent>;
}

/** The message, or the error reply if it is invalid. */
export function parseMessage(bytes: Uint8Array): Message | Reply {
  try {
    const value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
    const { data, error } = Message.safeParse(value);
    return data ?? failure(Id.safeParse(value?.id).data, Code.INVALID_REQUEST, z.prettifyError(error));
  } catch {
    return failure(undefined, Code.PARSE_ERROR, "The message is not JSON in UTF-8");
  }
}

export function failure(id: Message["id"], code: number, message: string, data?: unknown): Reply {
  return { jsonrpc: "2.0", id: id ?? null, error: { code, message, data } };
}

/** Undefined for a client with a handshake. */
export function revisionOf({ params }: Message): string | undefined {
  return params._meta?.["io.modelcontextprotocol/protocolVersion"];
}

export function clientOf({ params }: Message): string {
  return (params.clientInfo ?? params._meta?.["io.modelcontextprotocol/clientInfo"])?.name.slice(0, 64) ??
    "unknown";
}

/** The reply to a request of the revision without a handshake whose `_meta` lacks a required field. */
export function lackingMeta(message: Message): Reply | undefined {
  const capabilities = message.params._meta?.["io.modelcontextprotocol/clientCapabilities"];
  const field = revisionOf(message) === undefined
    ? "protocolVersion"
    : !z.object({}).safeParse(capabilities).success && "clientCapabilities";
  return field
    ? failure(message.id, Code.INVALID_PARAMS, `_meta lacks io.modelcontextprotocol/${field}`)
    : undefined;
}

/** Answers a request. It does not throw. */
export async function answer(message: Message, server: Server, signal: AbortSignal): Promise<Reply> {
  const { id, method, params } = message;
  const requested = revisionOf(message);
  if (requested !== undefined && !REVISIONS.includes(requested)) {
    return failure(id, Code.UNSUPPORTED_REVISION, "Unsupported protocol version", {
      supported: REVISIONS,
      requested,
    });
  }
  const malformed = requested === STATELESS_REVISION && lackingMeta(message);
  if (malformed) return malformed;
  const serverInfo = { name: "lux9", version: server.version };
  const about = { capabilities: { tools: {} }, instructions: instructions(server) };
  const cache = requested && { ttlMs: 0, cacheScope: "private" };
  const envelope = requested &&
    { resultType: "complete", _meta: { "io.modelcontextprotocol/serverInfo": serverInfo } };
  const reply = (result: object): Reply => ({
    jsonrpc: "2.0",
    id: id ?? null,
    result: { ...result, ...envelope },
  });
  const mayWrite = server.scopes?.some(({ write }) => write) ?? true;
  const tools = mayWrite ? [...READING_TOOLS, ...WRITING_TOOLS] : READING_TOOLS;

  switch (method) {
    case "initialize": {
      const protocolVersion = HANDSHAKE_REVISIONS.find((one) => one === params.protocolVersion) ??
        HANDSHAKE_REVISIONS[0];
      return reply({ protocolVersion, serverInfo, ...about });
    }
    case "server/discover":
      return reply({ supportedVersions: REVISIONS, ...about, ...cache });
    case "ping":
      return reply({});
    case "tools/list":
      return reply({ tools: tools.map(describe), ...cache });
    case "tools/call": {
      const tool = tools.find(({ name }) => name === params.name);
      if (tool) return reply(await call(tool, params.arguments ?? {}, server, signal));
      return failure(
        id,
        Code.INVALID_PARAMS,
        `No tool ${params.name}; there are ${tools.map(({ name }) => name).join(", ")}`,
      );
    }
    default:
      return failure(id, Code.METHOD_NOT_FOUND, `No method ${method}: this server has only tools`);
  }
}

function instructions({ scopes, scopeNotice }: Server): string {
  const where = scopes?.map(({ path, write }) => `${path} (${write ? "read and write" : "read only"})`).join(
    ", ",
  );
  return `The files of a Lux9 node. Start at ${
    where ?? "the `folders` that a listing of / gives"
  }. Read /x/TRANSLATOR/PATH for a converted file, as ` +
    "/x/csv2json/data/a.csv; /translators lists them. Changes are recorded, and the user can undo them." +
    (scopeNotice ? ` ${scopeNotice}` : "");
}

function describe(tool: Tool): object {
  return {
    name: tool.name,
    description: tool.description,
    inputSchema: z.toJSONSchema(tool.input, { io: "input" }),
    annotations: { readOnlyHint: READING_TOOLS.includes(tool), openWorldHint: false },
  };
}

/** A tool's failure is a result, so that the model sees it. */
async function call(tool: Tool, args: unknown, server: Server, signal: AbortSignal): Promise<object> {
  try {
    const run = READING_TOOLS.includes(tool) ? withDeadline : inTurn;
    const agent = await server.agent();
    const content = await run(tool, args, agent, signal).catch(async (thrown) => {
      throw await explained(thrown, agent.files.tree);
    });
    // Many clients do not show the instructions to their model.
    const text = ["list", "search"].includes(tool.name) && server.scopeNotice;
    return { content: text ? [...content, { type: "text", text }] : content };
  } catch (thrown) {
    return {
      isError: true,
      content: [{ type: "text", text: `${errnoName(errnoOf(thrown))}: ${reasonOf(thrown)}` }],
    };
  }
}

async function withDeadline(
  tool: Tool,
  args: unknown,
  agent: Agent,
  cancelled: AbortSignal,
): Promise<Content[]> {
  const late = new AbortController();
  using _timer = setTimeout(
    () => late.abort(new NineError("ETIMEDOUT", `No end within ${READ_MS_MAX / 1000} s`)),
    READ_MS_MAX,
  );
  const signal = AbortSignal.any([cancelled, late.signal]);
  return await orAborted(tool.call(args, agent, signal), signal);
}

const turns = new WeakMap<Files, Serial>();

/** Agents send several edits of one file at once. A change that has begun is not cancelled. */
function inTurn(tool: Tool, args: unknown, agent: Agent, signal: AbortSignal): Promise<Content[]> {
  return turns.getOrInsertComputed(agent.files, () => new Serial()).run(() => {
    signal.throwIfAborted();
    return tool.call(args, agent, signal);
  });
}
