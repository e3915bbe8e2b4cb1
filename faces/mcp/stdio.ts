/** The transport stdio: one message a line. A process is one session. */
import type { Agent } from "./change.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { Slots } from "../../lib/async/slots.ts";
import { Outline } from "./outline.ts";
import {
  answer,
  clientOf,
  Code,
  failure,
  type Message,
  MESSAGE_BYTES_MAX,
  parseMessage,
  type Reply,
  type Server,
} from "./protocol.ts";

const REQUESTS_MAX = 32;
const NEWLINE = 0x0a;

export interface StdioServer extends Omit<Server, "agent"> {
  /** Called for each use of a tool, with the name that the client gave itself. */
  agent(client: string): Promise<Agent>;
}

/** Resolves when the input has ended and all its requests are answered. */
export async function serveStdio(
  input: AsyncIterable<Uint8Array>,
  send: (reply: Reply) => void,
  server: StdioServer,
): Promise<void> {
  const slots = new Slots(REQUESTS_MAX);
  const running = new Map<Message["id"], AbortController>();
  let client: string | undefined;

  async function run(message: Message): Promise<void> {
    if (message.method === "initialize") client = clientOf(message);
    const cancel = new AbortController();
    running.set(message.id, cancel);
    const agent = () => server.agent(client ?? clientOf(message));
    const reply = await answer(message, { ...server, agent }, cancel.signal);
    running.delete(message.id);
    if (!cancel.signal.aborted) send(reply);
  }

  for await (const line of lines(input)) {
    if (line instanceof Uint8Array && line.every((byte) => byte <= 0x20)) continue;
    const message = line instanceof Outline
      ? failure(line.id, Code.INVALID_REQUEST, `A message may have ${MESSAGE_BYTES_MAX} bytes`)
      : parseMessage(line);
    if (!("method" in message)) send(message);
    else if (message.method === "notifications/cancelled") running.get(message.params.requestId)?.abort();
    else if (message.id !== undefined) {
      const free = await slots.take();
      run(message).finally(free);
    }
  }
  for (let taken = 0; taken < REQUESTS_MAX; taken++) await slots.take();
}

/** Of a line that is too long only the outline is kept in memory. */
async function* lines(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array | Outline> {
  let parts: Uint8Array[] = [];
  let length = 0;
  let outline: Outline | undefined;
  const add = (part: Uint8Array) => {
    length += part.length;
    parts.push(part);
    if (length <= MESSAGE_BYTES_MAX) return;
    outline ??= new Outline();
    for (const one of parts.splice(0)) outline.add(one);
  };
  const line = () => outline ?? concatenate(parts);
  for await (let piece of input) {
    for (let end = piece.indexOf(NEWLINE); end >= 0; end = piece.indexOf(NEWLINE)) {
      add(piece.subarray(0, end));
      yield line();
      [parts, length, outline, piece] = [[], 0, undefined, piece.subarray(end + 1)];
    }
    add(piece);
  }
  yield line();
}
