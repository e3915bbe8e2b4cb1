/** Ends the process once one of its calls has made no progress for 45 s, and a network share does not answer either. */
import { pause, within } from "../../../lib/async/pause.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { spaceAt } from "../../../os/libc/disk_space.ts";
import { isWithin, resolvePath, type WorkerScope } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { localRealPath } from "../../../services/folders/real_path.ts";
import { otherShares } from "../../../services/folders/sync/disk/linked_directory.ts";
import { EXITS } from "../exit.ts";
import { visible, warn } from "../output.ts";
import { blockedThreads } from "./blocked_threads.ts";
import { exitProcess } from "./exit_process.ts";
import type { ShareWatch } from "./watch_shares.ts";

const LOOKS_PER_STALL = 45;
/** The shares are asked during this last part of the wait. */
const ASKING_PART = 1 / 4;

/** Those that a share has not answered yet, by its mount point. Each blocks a thread. */
const questions = new Map<string, Promise<true>>();

(self as unknown as WorkerScope<ShareWatch, never>).onmessage = ({ data }) => watch(data);

async function watch({ words, stallMs = STALL_MS }: ShareWatch): Promise<void> {
  const askingMs = stallMs * ASKING_PART;
  let since = new Map<string, number>();
  while (true) {
    await pause(stallMs / LOOKS_PER_STALL);
    const nowMs = performance.now();
    const blockedNow = blockedThreads();
    since = new Map(blockedNow.keys().map((key) => [key, since.get(key) ?? nowMs]));
    const suspects = [...since.keys()].filter((key) => nowMs - since.get(key)! >= stallMs - askingMs);
    const isMainBlocked = suspects.some((key) => blockedNow.get(key) === Deno.pid);
    if (!isMainBlocked && suspects.length <= questions.size) continue;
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
  const answers = await Promise.all(shares.map((share) => within(limitMs, ask(share))));
  return shares.filter((_, i) => !answers[i]);
}

/** No cache answers `statfs`. A child process cannot call it, since its start would close the files that are open on the share. */
function ask(share: string): Promise<true> {
  return questions.getOrInsertComputed(share, async () => {
    // An error is an answer too.
    await Promise.allSettled([spaceAt(share)]);
    questions.delete(share);
    return true as const;
  });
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
    exitProcess(EXITS.failed.code);
    Deno.kill(Deno.pid, "SIGKILL");
  }
}
