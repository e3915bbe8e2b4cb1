import { lockHome } from "../../node/home/mod.ts";
import { compareVersions } from "../../node/releases/manifest/mod.ts";
import { convertibleVaults, retreat, VersionsFolder, wayBack } from "../../node/releases/versions/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import type { ConnectAndJsonOptions } from "../base/connect.ts";
import { VERSION } from "../version.ts";

/** `update rollback` in an updated home whose node does not answer. */
export async function rollBackStopped(home: string, { dryRun, json }: ConnectAndJsonOptions): Promise<void> {
  const versions = new VersionsFolder(home);
  if (Deno.statSync(versions.path).uid !== Deno.uid()) {
    throw new Exit("unreachable", `${home} belongs to another user: run this as the user of the node`);
  }
  using locks = new DisposableStack();
  for (const folder of [versions.path, home]) {
    const lock = lockHome(folder, "make its disk writable");
    if (!lock) {
      throw new Exit("unreachable", "The node does not answer: run lux9 down, then this command again");
    }
    locks.defer(lock.release);
  }
  const state = await versions.read();
  const { trial, current, previous } = state;
  if (trial) {
    throw new Exit(
      "failed",
      `${trial.version} was on trial: lux9 up goes back to ${trial.from.version} by itself`,
    );
  }
  const { folder, refusal } = await wayBack(versions, state);
  if (folder === undefined) throw new Exit("failed", `This node cannot go back: ${refusal}`);
  const from = current!.version;
  const version = previous!.version;
  if (compareVersions(VERSION, from) > 0) {
    throw new Exit("failed", `The installed ${VERSION} is newer than ${from}, and runs at the next start`);
  }
  // The current version's folder may be unreadable, and that may be the reason for the rollback.
  const volumes = await convertibleVaults(home, folder, versions.folderOf(from)).catch((thrown) => {
    warn(`The formats of the vaults were not compared: ${reasonOf(thrown)}`);
    return [];
  });
  for (const volume of volumes) {
    warn(
      `Another node may have given the vault of ${visible(volume)} a format that ${version} cannot read. ` +
        `After the next start, run lux9 vault sync. If it reports a newer format, update this node again`,
    );
  }
  if (dryRun) return would([`take this node back from ${from} to ${version}`], json);
  const { last } = await retreat(versions, state, folder, "it was rolled back while the node was down");
  if (json) printJson({ version, last });
  else print(`No node runs, so only this one went back from ${from} to ${version}. Start it by lux9 up`);
}
