/** JSON-RPC 2.0 on a WebSocket. A call becomes a request to the API's own route. */
import { readAtMost } from "../../../lib/io/read_at_most.ts";
import { escapeJson } from "../../../lib/text/escape.ts";
import { NineError } from "../../../os/mod.ts";
import { Tokens } from "../../access/mod.ts";
import { fileRoutes, FILES_PATH } from "../../contents/mod.ts";
import { type Caller, errorResponse, type FaceEnv, type FaceNode, HttpError } from "../../http/mod.ts";
import { api } from "../api.ts";
import { openApiDocument } from "../document.ts";
import { EventJournal } from "./event_journal.ts";
import { drained, sendEvents } from "./event_socket.ts";
import { type ApiDocument, type Method, methodsOf, openRpcOf, requestOf } from "./rpc_methods.ts";

type Id = string | number | null;

/** Section 5.1 of the specification. Other failures have their HTTP status as their code. */
const Code = { PARSE: -32700, REQUEST: -32600, METHOD: -32601, PARAMS: -32602 } as const;
/** The contents of one call or answer. */
const BYTES_MAX = 4 * 1024 * 1024;
const MESSAGE_LENGTH_MAX = 6 * 1024 * 1024;
/** Calls of one token whose answers have not left yet. */
const CALLS_MAX = 32;
/** A client that leaves this much unread is cut off. */
const UNSENT_BYTES_MAX = 256 * 1024 * 1024;

const underWay = new WeakMap<Caller, number>();
const servers = new WeakMap<FaceNode, Server>();

interface Server {
  readonly methods: ReadonlyMap<string, Method>;
  readonly description: object;
  readonly tokens: Tokens;
  fetch(request: Request, env: FaceEnv["Bindings"]): Response | Promise<Response>;
}

function serverOf(node: FaceNode): Server {
  const document = openApiDocument(node) as unknown as ApiDocument;
  const methods = methodsOf(document);
  const routes = api(node);
  const files = fileRoutes();
  return {
    methods: new Map(methods.map((method) => [method.name, method])),
    description: openRpcOf(document, methods),
    tokens: new Tokens(node.folder),
    fetch: (request, env) =>
      (new URL(request.url).pathname.startsWith(`${FILES_PATH}/`) ? files : routes).fetch(request, env),
  };
}

/** Answers the messages of one socket. */
export class RpcSocket {
  readonly #server: Server;
  #isFollowing = false;

  /** `left` aborts when the socket has closed. */
  constructor(
    readonly socket: WebSocket,
    node: FaceNode,
    readonly env: FaceEnv["Bindings"],
    readonly origin: string,
    readonly left: AbortSignal,
  ) {
    this.#server = servers.getOrInsertComputed(node, serverOf);
  }

  async take(data: unknown): Promise<void> {
    const { socket, env: { caller } } = this;
    if (typeof data !== "string") return socket.close(1003, "Send JSON-RPC as text");
    if (data.length > MESSAGE_LENGTH_MAX) {
      return socket.close(1009, `The limit is ${MESSAGE_LENGTH_MAX} characters`);
    }
    if (socket.bufferedAmount > UNSENT_BYTES_MAX) return socket.close(1008, "Read the answers");
    // Revoking holds from the next request on, as in HTTP.
    if (!this.#server.tokens.works(caller.token)) {
      return socket.close(1008, "The token has ended");
    }
    let message: unknown;
    try {
      message = JSON.parse(data);
    } catch {
      return this.#send(failure(null, Code.PARSE, "The message is not JSON"));
    }
    const calls: unknown[] = Array.isArray(message) ? message : [message];
    if (calls.length === 0 || calls.length > CALLS_MAX) {
      return this.#send(failure(null, Code.REQUEST, `A batch has 1 to ${CALLS_MAX} calls`));
    }
    const before = underWay.get(caller) ?? 0;
    const count = before + calls.length > CALLS_MAX ? 0 : calls.length;
    underWay.set(caller, before + count);
    try {
      const answers = (await Promise.all(calls.map((call) => this.#answer(call, count === 0)))).filter(
        Boolean,
      );
      if (answers.length > 0) this.#send(Array.isArray(message) ? answers : answers[0]);
      if (count > 0) await drained(socket, caller.ended);
    } finally {
      underWay.set(caller, underWay.get(caller)! - count);
    }
  }

  #send(value: unknown): void {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(escapeJson(value));
  }

  /** Undefined for a notification. */
  async #answer(call: unknown, isBusy: boolean): Promise<object | undefined> {
    const { jsonrpc, id, method: name, params = {} } = Object(call);
    const hasValidId = id === undefined || id === null || ["string", "number"].includes(typeof id);
    if (jsonrpc !== "2.0" || typeof name !== "string" || !hasValidId) {
      return failure(
        null,
        Code.REQUEST,
        'A call is {"jsonrpc": "2.0", "id": 1, "method": "stat", "params": {…}}',
      );
    }
    const reply = (answer: object) => id === undefined ? undefined : answer;
    if (name === "rpc.discover") return reply({ jsonrpc, id, result: this.#server.description });
    const method = this.#server.methods.get(name);
    if (!method) return reply(failure(id, Code.METHOD, "There is no such method: rpc.discover lists them"));
    let response: Response;
    try {
      if (isBusy) {
        throw new HttpError(429, "EAGAIN", `This token has ${CALLS_MAX} calls under way: wait for some`);
      }
      if (typeof params !== "object" || params === null || Array.isArray(params) && params.length > 0) {
        throw new NineError("EINVAL", "Give the parameters by name, as an object");
      }
      const request = requestOf(method, params, this.origin, this.left);
      if (name === "events") return reply({ jsonrpc, id, result: await this.#follow(params) });
      response = await this.#server.fetch(request, this.env);
      if (response.status < 400) {
        return reply({ jsonrpc, id, result: await resultOf(method, response, this.left) });
      }
    } catch (thrown) {
      response = errorResponse(thrown);
    }
    const { code, message } = await response.json();
    return reply(failure(id, response.status === 400 ? Code.PARAMS : response.status, message, { code }));
  }

  /** From now on each event is a notification. */
  async #follow(params: Record<string, unknown>): Promise<null> {
    const after = params["last-event-id"] ?? params.after;
    if (after !== undefined && !/^\d{1,16}$/.test(`${after}`)) {
      throw new NineError("EINVAL", "after: write the id of an event");
    }
    const journal = await EventJournal.of(this.env.caller);
    if (this.#isFollowing) throw new NineError("EBUSY", "This socket follows the events already");
    this.left.throwIfAborted();
    const batches = journal.follow(after === undefined ? undefined : Number(after), this.left);
    this.#isFollowing = true;
    sendEvents(
      this.socket,
      batches,
      journal.ended,
      (json) => `{"jsonrpc":"2.0","method":"event","params":${json}}`,
    );
    return null;
  }
}

async function resultOf({ givesBytes }: Method, response: Response, signal: AbortSignal): Promise<unknown> {
  const { body, headers, status } = response;
  if (status === 304 || status === 204) return null;
  if (!givesBytes) return await response.json();
  const bytes = await readAtMost(body && body.pipeThrough(copying(), { signal }), BYTES_MAX);
  if (!bytes) {
    throw new NineError("EFBIG", `An answer has at most ${BYTES_MAX} bytes: ask for a Range, or use HTTP`);
  }
  const type = headers.get("content-type") ?? undefined;
  const etag = headers.get("etag") ?? undefined;
  return { base64: bytes.toBase64(), type, etag };
}

/** A file's stream uses its buffers again. */
function copying(): TransformStream<Uint8Array, Uint8Array> {
  return new TransformStream({ transform: (piece, controller) => controller.enqueue(piece.slice()) });
}

function failure(id: Id | undefined, code: number, message: string, data?: object): object {
  return { jsonrpc: "2.0", id, error: { code, message, data } };
}
