/**
 * A server that has only tools: https://modelcontextprotocol.io/specification. Up to revision 2025-11-25 a client begins with
 * `initialize`. From 2026-07-28 on, each request names its revision and client in `_meta`.
 */
import {
  type CallToolResult,
  CLIENT_INFO_META_KEY,
  type Implementation,
  ProtocolError,
  ProtocolErrorCode,
  Server,
  type Tool as ToolDescription,
} from "@modelcontextprotocol/server";
import { z } from "zod";
import { errnoName, errnoOf, NineError, reasonOf, type Scope } from "../../9p/mod.ts";
import type { Files } from "../client/files/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { explained } from "../http/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import type { Agent } from "./change.ts";
import { READING_TOOLS } from "./reading_tools.ts";
import type { Content, Tool } from "./tool.ts";
import { WRITING_TOOLS } from "./writing_tools.ts";

/** Clients give up after 60 s. */
const READ_MS_MAX = 30_000;

export interface ServerOptions {
  /** Of Lux9. */
  readonly version: string;
  readonly scopes: readonly Scope[] | undefined;
  /** Tells the agent that the scopes leave out some of the user's folders. */
  readonly scopeNotice?: string;
  /** Called for each use of a tool, with the name that the client gave itself. */
  agent(client: string): Agent | Promise<Agent>;
  /** Called with each use of a tool. A change that has begun goes on after its request is cancelled. */
  onCall?(running: Promise<unknown>): void;
}

/** It serves one process, or one request of HTTP. */
export function toolServer(options: ServerOptions): Server {
  const mayWrite = options.scopes?.some(({ write }) => write) ?? true;
  const tools = mayWrite ? [...READING_TOOLS, ...WRITING_TOOLS] : READING_TOOLS;
  const server = new Server(
    { name: "lux9", version: options.version },
    { capabilities: { tools: {} }, instructions: instructions(options) },
  );
  server.setRequestHandler("tools/list", () => ({ tools: tools.map(describe) }));
  server.setRequestHandler("tools/call", ({ params }, { mcpReq }) => {
    const tool = tools.find(({ name }) => name === params.name);
    if (!tool) {
      throw new ProtocolError(
        ProtocolErrorCode.InvalidParams,
        `No tool ${params.name.slice(0, 256)}; there are ${tools.map(({ name }) => name).join(", ")}`,
      );
    }
    const meta: Record<string, unknown> = mcpReq.envelope ?? {};
    const client = meta[CLIENT_INFO_META_KEY] as Implementation | undefined ?? server.getClientVersion();
    const running = call(tool, params.arguments ?? {}, clientName(client), options, mcpReq.signal);
    options.onCall?.(running);
    return running;
  });
  return server;
}

export function clientName(client: Implementation | undefined): string {
  return client?.name.slice(0, 64) ?? "unknown";
}

function instructions({ scopes, scopeNotice }: ServerOptions): string {
  const where = scopes?.map(({ path, write }) => `${path} (${write ? "read and write" : "read only"})`).join(
    ", ",
  );
  return `The files of a Lux9 node. Start at ${
    where ?? "the `folders` that a listing of / gives"
  }. Read /x/TRANSLATOR/PATH for a converted file, as ` +
    "/x/csv2json/data/a.csv; /translators lists them. Changes are recorded, and the user can undo them." +
    (scopeNotice ? ` ${scopeNotice}` : "");
}

function describe(tool: Tool): ToolDescription {
  return {
    name: tool.name,
    description: tool.description,
    inputSchema: z.toJSONSchema(tool.input, { io: "input" }) as ToolDescription["inputSchema"],
    annotations: { readOnlyHint: READING_TOOLS.includes(tool), openWorldHint: false },
  };
}

/** A tool's failure is a result, so that the model sees it. */
async function call(
  tool: Tool,
  args: unknown,
  client: string,
  server: ServerOptions,
  signal: AbortSignal,
): Promise<CallToolResult> {
  try {
    const run = READING_TOOLS.includes(tool) ? withDeadline : inTurn;
    const agent = await server.agent(client);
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
