import { createRoute, z } from "@hono/zod-openapi";
import { type Api, ERRORS } from "../schemas.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { pause } from "../../../lib/pause.ts";
import { EventJournal, type Numbered } from "./event_journal.ts";

const UNSENT_BYTES_MAX = 256 * 1024;
const DRAIN_MS = 100;
const Id = z.string().regex(/^\d{1,16}$/, "Write the id of an event").optional();

const EVENTS = createRoute({
  method: "get",
  path: "/api/v1/events",
  operationId: "events",
  tags: ["events"],
  summary: "Follow changes, as server-sent events or by WebSocket",
  description:
    "Each message is a line of /log/events with an id. The first has the event ready. The event dropped says that some are missing.",
  request: {
    query: z.object({ after: Id.describe("Resume after the event with this id") }),
    headers: z.object({ "last-event-id": Id }),
  },
  responses: {
    200: {
      description: "Events, until the token ends",
      content: { "text/event-stream": { schema: z.string() } },
    },
    ...ERRORS,
  },
});

export function eventRoutes(api: Api): void {
  api.openapi(EVENTS, async (c) => {
    if (c.req.raw.method === "HEAD") return new Response();
    const after = c.req.valid("header")["last-event-id"] ?? c.req.valid("query").after;
    const journal = await EventJournal.of(c.env.caller);
    const left = new AbortController();
    const batches = journal.follow(after === undefined ? undefined : Number(after), left.signal);
    const isSocket = c.req.header("upgrade")?.toLowerCase() === "websocket";
    return isSocket ? bySocket(c.req.raw, batches, left, journal.ended) : byStream(batches, left);
  });
}

function byStream(batches: AsyncGenerator<Numbered[]>, left: AbortController): Response {
  const body = new ReadableStream({
    async pull(controller) {
      const { done, value } = await batches.next();
      if (left.signal.aborted) return;
      if (done) return controller.close();
      controller.enqueue(
        new TextEncoder().encode(
          value.map(({ id, json }) => `id: ${id}\ndata: ${json}\n\n`).join("") || ":\n\n",
        ),
      );
    },
    cancel: () => left.abort(),
  });
  return new Response(body, { headers: { "content-type": "text/event-stream", "x-accel-buffering": "no" } });
}

function bySocket(
  request: Request,
  batches: AsyncGenerator<Numbered[]>,
  left: AbortController,
  ended: AbortSignal,
): Response {
  try {
    const { socket, response } = Deno.upgradeWebSocket(request);
    socket.onclose = socket.onerror = () => left.abort();
    socket.onmessage = () => socket.close(1003, "This socket takes no messages");
    socket.onopen = () =>
      send(socket, batches, ended).catch(() => socket.close(1011, "The events cannot be read"));
    return response;
  } catch (thrown) {
    left.abort();
    throw new NineError("EINVAL", reasonOf(thrown));
  }
}

async function send(
  socket: WebSocket,
  batches: AsyncGenerator<Numbered[]>,
  ended: AbortSignal,
): Promise<void> {
  const isOpen = () => socket.readyState === WebSocket.OPEN && !ended.aborted;
  for await (const batch of batches) {
    if (!isOpen()) break;
    for (const { json } of batch) socket.send(json);
    // A WebSocket has no event for a drained buffer.
    while (isOpen() && socket.bufferedAmount > UNSENT_BYTES_MAX) await pause(DRAIN_MS);
  }
  socket.close(1008, "The token has ended");
}
