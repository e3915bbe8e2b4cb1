import { existsSync } from "node:fs";
import type { Command } from "../base/command_line/command.ts";
import { holderOf, isHeldBy, keeperOf, socketOf, takeHome } from "../../node/home/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { commandNamed } from "../base/command_line/arguments.ts";
import { Exit } from "../base/exit.ts";
import { homePath, USUAL_HOME } from "../base/home.ts";
import { managedUnit, systemctl } from "../init/unit.ts";
import { mountsOfSocket } from "../mount/mounts_of_socket.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { note, print, shellWord, visible } from "../base/output.ts";
import { connectToAnyVersion } from "../base/connect.ts";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 20;
/** After this long, the command says which process it waits for. */
const SILENT_MS = 30_000;

export function define(command: Command): void {
  command
    .option("--home <dir>", `the node's data directory ${USUAL_HOME}`)
    .details(
      "\nIt returns when all data is on disk and the process has ended. If no node runs, it says so and succeeds.\n" +
        "Mounts of the node stay, and it names them. Their file locks last until it is back.\n\n" +
        "Examples:\n  lux9 down\n  lux9 down && lux9 up --detach",
    )
    .action(down);
}

async function down(options: { home?: string }): Promise<void> {
  const home = homePath(options.home);
  // First: a 9pfuse tells its server only while it runs.
  const mounts = mountsOfSocket(socketOf(home));
  try {
    await stopNode(home);
  } finally {
    // systemd would start a node again that has failed.
    const unit = await managedUnit(home);
    if (unit) await systemctl(unit, "stop", unit.name);
  }
  for (const { path, type } of mounts.filter(({ id, path }) => mountedAt(path)?.id === id)) {
    const effect = type === "fuse.lux9" ? "wait for the node" : "fail";
    note(
      visible(
        `${path} is still mounted, and programs that use it ${effect}. To unmount it: lux9 umount ${
          shellWord(path)
        }`,
      ),
    );
  }
}

async function stopNode(home: string): Promise<void> {
  // Between two versions no node has the home.
  const keeper = keeperOf(home);
  if (keeper !== undefined) return await stop(home, keeper);
  while (mayHaveLock(home)) {
    const taken = await takeHome(home, "run lux9 down as the user of the node");
    // On a full disk the lock file is empty.
    if (taken.by === "node") return await stop(home, holderOf(home) ?? await reportedPid(home));
    if (taken.by === "nobody") taken.lock.release();
    const pid = taken.by === "nobody" ? undefined : holderOf(home);
    if (pid === undefined || commandOf(pid) !== "up") break;
    // A node that does not answer is starting, is stopping, or has lost its socket.
    if (handlesSigterm(pid)) return await stop(home, pid);
    await sleep(POLL_MS);
  }
  print(`No node runs in ${home}`);
}

/** True also for another user's home, so that taking it reports the error. */
function mayHaveLock(home: string): boolean {
  try {
    return Deno.statSync(`${home}/lock`).isFile;
  } catch (thrown) {
    return errnoOf(thrown) === Errno.EACCES;
  }
}

async function stop(home: string, pid: number): Promise<void> {
  // The socket opens a moment before the node handles signals.
  while (isAlive(pid) && !handlesSigterm(pid)) await sleep(POLL_MS);
  try {
    // A node that was suspended by ^Z would never handle SIGTERM.
    Deno.kill(pid, "SIGCONT");
    Deno.kill(pid, "SIGTERM");
  } catch (thrown) {
    if (isAlive(pid)) throw thrown;
  }
  const timer = setTimeout(
    () =>
      note(
        `Still waiting for the node (process ${pid}). After kill -9, its next start recovers from the log`,
      ),
    SILENT_MS,
  );
  while (isAlive(pid)) await sleep(POLL_MS);
  clearTimeout(timer);
  if (existsSync(socketOf(home)) && holderOf(home) === undefined) {
    throw new Exit(
      "failed",
      `The node (process ${pid}) ended without closing: its next start recovers from the log`,
    );
  }
  print(`Stopped the node (process ${pid})`);
}

async function reportedPid(home: string): Promise<number> {
  await using tree = await connectToAnyVersion({ home });
  const { pid } = JSON.parse(await tree.readText("/status.json"));
  if (isHeldBy(home, pid)) return pid;
  throw new Exit("failed", `The node of ${home} runs in another container: run lux9 down there`);
}

/** The first thread becomes a zombie before the others have exited, and the last one closes the files. */
function isAlive(pid: number): boolean {
  const status = procFile(pid, "status");
  return status !== "" && !(/^State:\s+[ZX]/m.test(status) && /^Threads:\s+1$/m.test(status));
}

/** SigCgt is a mask in which bit 0 is signal 1: proc_pid_status(5). */
function handlesSigterm(pid: number): boolean {
  const mask = /^SigCgt:\s+\w+(\w{4})$/m.exec(procFile(pid, "status"))?.[1] ?? "ffff";
  return (parseInt(mask, 16) & 1 << 14) !== 0;
}

function commandOf(pid: number): string | undefined {
  const words = procFile(pid, "cmdline").split("\0");
  return commandNamed(words.slice(words.findIndex((word) => word.endsWith("/cli/main.ts")) + 1));
}

function procFile(pid: number, name: string): string {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/${name}`);
  } catch {
    return "";
  }
}
