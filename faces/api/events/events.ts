import { createRoute, z } from "@hono/zod-openapi";
import type { Api } from "../schemas.ts";
import type { FaceNode } from "../../http/mod.ts";
import { EventJournal, type Numbered } from "./event_journal.ts";
import { acceptSocket, sendEvents } from "./event_socket.ts";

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
  },
});

const RPC = createRoute({
  method: "get",
  path: "/api/v1/rpc",
  operationId: "rpc",
  tags: ["rpc"],
  summary: "Call these operations by JSON-RPC 2.0 on a WebSocket",
  description: "A method is named by its operationId. The method rpc.discover describes all of them.",
  responses: { 101: { description: "The WebSocket" } },
});

export function eventRoutes(api: Api, node: FaceNode): void {
  api.openapi(RPC, (c) => acceptSocket(c, node, new AbortController()).response);
  api.openapi(EVENTS, async (c) => {
    if (c.req.raw.method === "HEAD") return new Response();
    const after = c.req.valid("header")["last-event-id"] ?? c.req.valid("query").after;
    const journal = await EventJournal.of(c.env.caller);
    const left = new AbortController();
    const batches = journal.follow(after === undefined ? undefined : Number(after), left.signal);
    const isSocket = c.req.header("upgrade")?.toLowerCase() === "websocket";
    if (!isSocket) return byStream(batches, left);
    const { socket, response } = acceptSocket(c, node, left);
    socket.onopen = () => sendEvents(socket, batches, journal.ended);
    return response;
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
