import type { Hono } from "hono";
import { faceApp, type FaceEnv, type FaceNode } from "../../faces/http/mod.ts";
import { within } from "../../lib/async/pause.ts";

/** Prometheus 3 refuses a scrape whose type it does not know. */
const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";
const ANSWER_MS = 5000;

/** `GET /metrics`: that file of the tree, with the caller's rights. */
export function metrics(): Hono<FaceEnv> {
  const app = faceApp();
  app.get(
    "/metrics",
    async (c) =>
      c.body(await c.env.caller.files.tree.readText("/metrics"), 200, { "content-type": METRICS_TYPE }),
  );
  return app;
}

/** `GET /healthz`. HTTP has its own Worker, which would go on answering while the node hangs, so it asks the node. */
export function healthz(node: Pick<FaceNode, "ping">): Hono<FaceEnv> {
  // Anybody may ask, so all requests share one ping, and a node that hangs gets no second one.
  let verdict: Promise<boolean | undefined> | undefined;
  const app = faceApp();
  app.get("/healthz", async (c) => {
    verdict ??= within(
      ANSWER_MS,
      node.ping().then(() => true, () => false).finally(() => verdict = undefined),
    );
    return await verdict ? c.text("up\n") : c.text("down\n", 503);
  });
  return app;
}
