/**
 * The transport stdio: one message a line. A process is one session. The SDK's own transport would drop the requests that are
 * under way when the input ends, as after `printf … | lux9 mcp`, and would end at a line that is too long.
 */
import type { Transport } from "@modelcontextprotocol/server";
import { serveStdio as serveTransport } from "@modelcontextprotocol/server/stdio";
import { concatenate } from "../../lib/concatenate.ts";
import { failure, MESSAGE_BYTES_MAX, parseMessage } from "./message.ts";
import { Outline } from "./outline.ts";
import { type ServerOptions, toolServer } from "./tool_server.ts";

const REQUESTS_MAX = 32;
const NEWLINE = 0x0a;

/** Resolves when the input has ended and all its requests are answered. */
export async function serveStdio(
  input: AsyncIterable<Uint8Array>,
  send: (reply: object) => void,
  options: ServerOptions,
): Promise<void> {
  const unanswered = new Set<unknown>();
  let onEnded = () => {};
  function end(id: unknown): void {
    unanswered.delete(id);
    onEnded();
  }
  async function until(isDue: () => boolean): Promise<void> {
    while (!isDue()) await new Promise<void>((wake) => onEnded = wake);
  }
  const transport: Transport = {
    start: () => Promise.resolve(),
    close: () => Promise.resolve(),
    send(reply) {
      send(reply);
      if ("id" in reply) end(reply.id);
      return Promise.resolve();
    },
  };
  let calls: Promise<unknown> = Promise.resolve();
  const onCall = (running: Promise<unknown>) => calls = calls.then(() => running);
  const served = serveTransport(() => toolServer({ ...options, onCall }), { transport, maxSubscriptions: 0 });

  for await (const line of lines(input)) {
    if (line instanceof Uint8Array && line.every((byte) => byte <= 0x20)) continue;
    const message = line instanceof Outline
      ? failure(line.id, `A message may have ${MESSAGE_BYTES_MAX} bytes`)
      : parseMessage(line);
    if (!("method" in message)) {
      send(message);
      continue;
    }
    if ("id" in message) {
      // A script may give all its requests the same id.
      await until(() => unanswered.size < REQUESTS_MAX && !unanswered.has(message.id));
      unanswered.add(message.id);
    } else if (message.method === "notifications/cancelled") end(message.params?.requestId);
    transport.onmessage!(message);
  }
  await until(() => unanswered.size === 0);
  await served.close();
  await calls;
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
