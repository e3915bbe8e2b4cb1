import { O, type Tree } from "../../../9p/client_only.ts";
import { pause, within } from "../../../lib/async/pause.ts";
import { z } from "zod";
import { isWithin } from "../../../os/mod.ts";

/** The line that stands for dropped events has no path. */
const EVENT = z.object({ event: z.string().optional(), path: z.string().optional() });

/** One save is several events. */
const GATHER_MS = 10;
const POLL_MS_MIN = 1000;
/** Passes that no event has asked for take at most a tenth of the time. */
const REST_FACTOR = 9;
/** While events keep coming, a pass looks at everything at least this often. */
const FULL_PASS_MS = 10_000;
const READ_BYTES = 64 * 1024;

/**
 * Runs `pass` now and after each change of the outputs below a path, until the connection ends. It also runs it now and
 * then without a cause, since no event tells what other programs change in a host folder.
 * If only the contents of inputs have changed, `pass` gets the stale outputs, and need not look at the others.
 */
export async function watchChanges(
  tree: Tree,
  top: string,
  pass: (stale?: Set<string>) => Promise<void>,
): Promise<void> {
  let changed = Promise.withResolvers<void>();
  let isConnected = true;
  Promise.allSettled([tree.client.ended]).then(() => isConnected = false);
  let stale: Set<string> | undefined;
  // Below /x no output is reported as stale, so the inputs' own events count.
  const folder = top.replace(/^\/x\/[^/]+/, "") || "/";
  const following = followEvents(tree, ({ event, path = folder }) => {
    if (event === "stale") stale?.add(path);
    else if (event !== "write" && event !== "setattr" || path.endsWith(".fn") || folder !== top) {
      stale = undefined;
    }
    if (isWithin(path, folder)) changed.resolve();
  });
  // A user who may not read events is left with the regular passes.
  Promise.allSettled([following]);
  let lastFull = { beganMs: 0, tookMs: 0 };
  let restMs = 0;
  while (isConnected) {
    changed = Promise.withResolvers();
    const beganMs = performance.now();
    const only = stale?.size && beganMs - lastFull.beganMs < FULL_PASS_MS ? stale : undefined;
    stale = new Set();
    await pass(only);
    if (!only) {
      const tookMs = performance.now() - beganMs;
      // One long pass had work to do, and says nothing about the cost of an idle one.
      restMs = REST_FACTOR * Math.min(tookMs, lastFull.tookMs);
      lastFull = { beganMs, tookMs };
    }
    await within(Math.max(POLL_MS_MIN, restMs), changed.promise);
    await pause(GATHER_MS);
  }
}

async function followEvents(tree: Tree, onEvent: (event: z.infer<typeof EVENT>) => void): Promise<void> {
  await using file = await tree.open("/log/events", O.RDONLY);
  const decoder = new TextDecoder();
  let rest = "";
  for (let offset = 0;;) {
    const bytes = await file.readBytes(offset, READ_BYTES);
    if (bytes.length === 0) return;
    offset += bytes.length;
    const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = lines.pop()!.slice(-READ_BYTES);
    for (const line of lines) onEvent(EVENT.parse(JSON.parse(line)));
  }
}
