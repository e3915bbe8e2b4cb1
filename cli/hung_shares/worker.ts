/** Ends the process once one of its calls has made no progress for 45 s, and a network share does not answer either. */
import { pause, within } from "../../lib/async/pause.ts";
import { STALL_MS } from "../../lib/stages/mod.ts";
import { withLibc } from "../../os/libc/mod.ts";
import { isWithin, resolvePath, type WorkerScope } from "../../os/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { localRealPath } from "../../services/folders/real_path.ts";
import { otherShares } from "../../services/folders/sync/disk/linked_directory.ts";
import { EXITS } from "../exit.ts";
import { visible, warn } from "../output.ts";
import { blockedThreads } from "./blocked_threads.ts";
import type { ShareWatch } from "./watch_shares.ts";

const LOOKS_PER_STALL = 45;
/** The shares are asked during this last part of the wait. */
const ASKING_PART = 1 / 4;

(self as unknown as WorkerScope<ShareWatch, never>).onmessage = ({ data }) => watch(data);

async function watch({ words, stallMs = STALL_MS }: ShareWatch): Promise<void> {
  const askingMs = stallMs * ASKING_PART;
  let since = new Map<string, number>();
  while (true) {
    await pause(stallMs / LOOKS_PER_STALL);
    const nowMs = performance.now();
    since = new Map(blockedThreads().keys().map((key) => [key, since.get(key) ?? nowMs]));
    const suspects = [...since.keys()].filter((key) => nowMs - since.get(key)! >= stallMs - askingMs);
    if (suspects.length === 0) continue;
    const silent = await silentShares(askingMs);
    const blocked = blockedThreads();
    const threads = suspects.flatMap((key) => blocked.get(key) ?? []);
    if (threads.length === 0) continue;
    const named = silent.filter((share) => words.some((word) => isOn(word, share)));
    if (named.length > 0) fail(named, stallMs);
    // Other threads may belong to a node that runs in this process, and that goes on without its other folders and vaults.
    if (silent.length > 0 && threads.includes(Deno.pid)) fail(silent, stallMs);
    await pause(askingMs);
  }
}

function isOn(word: string, share: string): boolean {
  return isWithin(localRealPath(resolvePath(word.replace(/^--[\w-]+=/, "")), false), share);
}

/** The mount points of the shares that do not answer in time. */
async function silentShares(limitMs: number): Promise<string[]> {
  const mounts = readMounts();
  // Asking an automount point would mount it.
  const shares = [...otherShares(mounts.filter(({ type }) => type !== "autofs"), "/")];
  const answers = await Promise.all(shares.map((share) => doesAnswer(share, limitMs)));
  return shares.filter((_, i) => !answers[i]);
}

/** No cache answers `statfs`. Another process calls it, since a thread of this one could not be stopped. */
async function doesAnswer(share: string, limitMs: number): Promise<boolean> {
  try {
    const child = new Deno.Command("stat", {
      args: ["-f", share],
      cwd: "/",
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
    if (await within(limitMs, child.status)) return true;
    child.kill("SIGKILL");
    return false;
  } catch {
    // Without proof, the command goes on waiting.
    return true;
  }
}

function fail(shares: readonly string[], stallMs: number): void {
  try {
    warn(visible(
      `The command has made no progress for ${stallMs / 1000} s, because ${
        shares.join(" or ")
      } does not answer: ` +
        "check that network share and its server, and run the command again",
    ));
  } finally {
    // In a Worker, `Deno.exit` ends only the Worker.
    withLibc(["_exit"], (c) => c._exit(EXITS.failed.code));
    Deno.kill(Deno.pid, "SIGKILL");
  }
}
