/** `lux9 up` in a home that updates itself: this process keeps the node, which is its child. */
import { dirname } from "node:path";
import { keeperOf, lockHome, prepareHome, prepareSocketFolder, versionsFolder } from "../../node/home/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { Errno, errnoOf, LAUNCHER, NineError } from "../../os/mod.ts";
import {
  COUNTS_STARTS_VARIABLE,
  CRASH_LOOP,
  retreat,
  Starts,
  UpdateSupervisor,
  VersionsFolder,
  wayBack,
} from "../../node/releases/versions/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { VERSION } from "../version.ts";
import { detach, DETACHED } from "./detach.ts";
import type { UpOptions } from "./up.ts";

/** As in state/store, which a keeper does not load. */
const HELD_FORMAT_VARIABLE = "LUX9_HELD_FORMAT";

export type OwnKeeper = ReturnType<UpdateSupervisor["adopt"]>;

/** Runs the home's version until it stops, and exits with its code. */
export async function keep(options: UpOptions): Promise<never> {
  const home = homeOf(options.home);
  prepareHome(home);
  if (options.detach) await detach(home);
  Deno.exit(await newSupervisor(home, options.detach === true).run());
}

/** Runs the node in a keeper's child. */
export async function runKept(home: string, up: () => Promise<void>): Promise<void> {
  const isOnTrial = !!Deno.env.get(HELD_FORMAT_VARIABLE);
  if (!isOnTrial && !Deno.env.has(COUNTS_STARTS_VARIABLE)) await countOwnStart(home);
  try {
    await up();
  } catch (thrown) {
    // A wrong lux9.yaml, a port in use or a missing disk would stop the previous version too.
    if (!isOnTrial && (thrown instanceof Exit || errnoOf(thrown) !== Errno.EIO)) new Starts(home).clear();
    throw thrown;
  }
}

/** A keeper that counts no starts exits with its node and writes nothing then, so the service manager's next start finds this retreat. */
async function countOwnStart(home: string): Promise<void> {
  const starts = new Starts(home);
  const versions = new VersionsFolder(home);
  const state = starts.isCrashLoop ? await versions.read() : {};
  const { folder } = await wayBack(versions, state);
  if (folder === undefined || state.trial) return starts.add();
  const { current } = await retreat(versions, state, folder, CRASH_LOOP);
  throw new Exit("failed", `${VERSION} has failed: ${CRASH_LOOP}. The next start runs ${current!.version}`);
}

/** Before a home's first update, its node is its own keeper. The process stays when that node has left. */
export function becomeKeeper(home: string, isDetached: boolean, stopped: Promise<void>): OwnKeeper {
  return newSupervisor(home, isDetached).adopt(stopped);
}

function newSupervisor(home: string, isDetached: boolean): UpdateSupervisor {
  Deno.mkdirSync(versionsFolder(home), { recursive: true, mode: 0o700 });
  const lock = lockHome(versionsFolder(home), "choose another data directory with --home DIR");
  if (lock === undefined) {
    throw new NineError(
      "EBUSY",
      `Another node (process ${
        keeperOf(home) ?? "unknown"
      }) uses the data directory ${home}: stop it with lux9 down --home ${
        shellWord(home)
      }, or choose another data directory with --home DIR`,
    );
  }
  // The listener also keeps the lock's file from being collected.
  addEventListener("unload", () => lock.release());
  prepareSocketFolder(home);
  const supervisor = new UpdateSupervisor({
    versions: new VersionsFolder(home),
    installed: { version: VERSION, folder: dirname(LAUNCHER) },
    args: Deno.args,
    env: (trial) => ({
      ...isDetached && { [DETACHED]: "1" },
      [HELD_FORMAT_VARIABLE]: `${trial?.from.storageFormat ?? ""}`,
    }),
    say(message) {
      try {
        console.error(`lux9: ${message}`);
      } catch { /* The log's disk is full. */ }
    },
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => supervisor.stop());
  }
  return supervisor;
}
