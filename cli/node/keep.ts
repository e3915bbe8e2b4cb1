/** `lux9 up` in a home that updates itself: this process keeps the node, which is its child. */
import { dirname } from "node:path";
import { keeperOf, lockHome, prepareHome, prepareSocketFolder, versionsFolder } from "../../node/home/mod.ts";
import { LAUNCHER, NineError } from "../../os/mod.ts";
import { Keeper, VersionsFolder } from "../../node/releases/versions/mod.ts";
import { homeOf } from "../home.ts";
import { VERSION } from "../version.ts";
import { detach, DETACHED } from "./detach.ts";
import type { UpOptions } from "./up.ts";

/** As in state/store, which a keeper does not load. */
const HELD_FORMAT_VARIABLE = "LUX9_HELD_FORMAT";

export type OwnKeeper = ReturnType<Keeper["adopt"]>;

/** Runs the home's version until it stops, and exits with its code. */
export async function keep(options: UpOptions): Promise<never> {
  const home = homeOf(options.home);
  prepareHome(home);
  if (options.detach) await detach(home);
  Deno.exit(await newKeeper(home, options.detach === true).run());
}

/** Before a home's first update, its node is its own keeper. The process stays when that node has left. */
export function becomeKeeper(home: string, isDetached: boolean, stopped: Promise<void>): OwnKeeper {
  return newKeeper(home, isDetached).adopt(stopped);
}

function newKeeper(home: string, isDetached: boolean): Keeper {
  Deno.mkdirSync(versionsFolder(home), { recursive: true, mode: 0o700 });
  const lock = lockHome(versionsFolder(home), "choose another home with --home DIR");
  if (lock === undefined) {
    throw new NineError(
      "EBUSY",
      `Another node (process ${
        keeperOf(home) ?? "unknown"
      }) uses the home ${home}: stop it, or choose another home with --home DIR`,
    );
  }
  // The listener also keeps the lock's file from being collected.
  addEventListener("unload", () => lock.release());
  prepareSocketFolder(home);
  const keeper = new Keeper({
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
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, () => keeper.stop());
  return keeper;
}
