import { pause } from "../../lib/async/pause.ts";

const POLL_MS = 250;

/**
 * Calls `onStopped` whenever the process with this folder in /proc is found stopped, until the signal aborts.
 * It polls, because the kernel reports a stop only to the parent, which is bubblewrap.
 */
export async function watchStops(folder: string, signal: AbortSignal, onStopped: () => void): Promise<void> {
  while (!signal.aborted) {
    const status = await Deno.readTextFile(`${folder}/status`).catch(() => "");
    if (/^State:\sT/m.test(status) && !signal.aborted) onStopped();
    await pause(POLL_MS, signal);
  }
}
