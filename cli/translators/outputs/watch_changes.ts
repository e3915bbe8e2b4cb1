import { O, type Tree } from "../../../9p/client_only.ts";
import { pause, within } from "../../../lib/async/pause.ts";

/** One save is several events. */
const GATHER_MS = 10;
const POLL_MS_MIN = 1000;
/** Passes that no event has asked for take at most a tenth of the time. */
const REST_FACTOR = 9;
const READ_BYTES = 64 * 1024;

/**
 * Runs `pass` now and after each change of the outputs below a path, until the connection ends. It also runs it now and
 * then without a cause, since no event tells what other programs change in a host folder.
 */
export async function watchChanges(tree: Tree, top: string, pass: () => Promise<void>): Promise<void> {
  let changed = Promise.withResolvers<void>();
  let isConnected = true;
  Promise.allSettled([tree.client.ended]).then(() => isConnected = false);
  // A user who may not read events is left with the regular passes.
  Promise.allSettled([followEvents(tree, top, () => changed.resolve())]);
  let lastMs = 0;
  while (isConnected) {
    changed = Promise.withResolvers();
    const beganMs = performance.now();
    await pass();
    const tookMs = performance.now() - beganMs;
    // One long pass had work to do, and says nothing about the cost of an idle one.
    await within(Math.max(POLL_MS_MIN, REST_FACTOR * Math.min(tookMs, lastMs)), changed.promise);
    lastMs = tookMs;
    await pause(GATHER_MS);
  }
}

/** A changed input gives a `stale` event with the path of each of its outputs. Below `/x`, the inputs' own events count. */
async function followEvents(tree: Tree, top: string, onChange: () => void): Promise<void> {
  await using file = await tree.open("/log/events", O.RDONLY);
  const pathStart = JSON.stringify(top.replace(/^\/x\/[^/]+/, "")).slice(0, -1);
  for (let offset = 0;;) {
    const bytes = await file.readBytes(offset, READ_BYTES);
    if (bytes.length === 0) return;
    offset += bytes.length;
    if (new TextDecoder().decode(bytes).includes(pathStart)) onChange();
  }
}
