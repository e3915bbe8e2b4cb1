/** A node knows only its own routes, so it asks the other members for theirs. */
import { z } from "zod";
import type { Duplex } from "../../9p/mod.ts";
import { FrameStream, type RunningMesh } from "../../mesh/runtime/mod.ts";

/** A drawing has no room for more. */
const ASKED_MAX = 11;
const ANSWER_MS = 2000;
const BYTES_MAX = 256_000;
const ROUTES = z.array(z.object({ to: z.string().max(200), way: z.enum(["direct", "relayed", "away"]) }));
type Routes = z.infer<typeof ROUTES>;

/** Leaves out the members that do not answer. */
export async function askRoutes(
  mesh: RunningMesh | undefined,
  dial: (name: string, signal: AbortSignal) => Promise<Duplex>,
): Promise<{ nodes: { name: string; routes: Routes }[] }> {
  const signal = AbortSignal.timeout(ANSWER_MS);
  const asked = routesOf(mesh).filter(({ way }) => way !== "away").slice(0, ASKED_MAX);
  const answers = await Promise.allSettled(asked.map(async ({ to: name }) => {
    const stream = new FrameStream(await dial(name, signal), BYTES_MAX);
    const { payload } = await stream.next(signal).finally(() => stream.close());
    return { name, routes: ROUTES.parse(JSON.parse(new TextDecoder().decode(payload))) };
  }));
  return { nodes: answers.flatMap((answer) => answer.status === "fulfilled" ? [answer.value] : []) };
}

export async function sendRoutes(duplex: Duplex, mesh: RunningMesh | undefined): Promise<void> {
  const stream = new FrameStream(duplex, BYTES_MAX);
  try {
    await stream.send(0, new TextEncoder().encode(JSON.stringify(routesOf(mesh))));
  } finally {
    stream.close();
  }
}

function routesOf(mesh: RunningMesh | undefined): Routes {
  return mesh?.kept.members.flatMap(({ key, name }) => {
    const peer = key === mesh.kept.key ? undefined : mesh.peer(key);
    return peer && !peer.isUnchecked ? [{ to: name, way: peer.way }] : [];
  }) ?? [];
}
