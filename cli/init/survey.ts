import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { localAddress } from "../../lib/io/reachable.ts";
import { isPermitted } from "../../faces/certificates/mod.ts";
import { type HttpListen, parseConfig, parseHttpListen } from "../../node/config/mod.ts";
import type { MeshIdentity } from "../../mesh/runtime/mod.ts";
import { meshIdentityIn } from "../mesh/joining.ts";
import { SERVICE_KEYS } from "../../services/mod.ts";
import { userFolder, withUserFolder } from "../../node/users/mod.ts";
import { exists, ignoreErrno, statIfThere } from "../../os/mod.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { Exit } from "../base/exit.ts";
import { absolute } from "../base/machine_paths.ts";
import { connectToNode } from "../base/connect.ts";
import { awaitNode, stateOf } from "./start_unit.ts";
import { lingers, type Unit, unitFor } from "./unit.ts";

/** The machine and the home, as `lux9 init` finds them. */
export interface Survey {
  readonly home: string;
  readonly isRunning: boolean;
  readonly isInMesh: boolean;
  readonly standing?: MeshIdentity;
  /** `lux9.yaml` differs from the running configuration. */
  readonly isEdited: boolean;
  /** The unit would end at logout. */
  readonly needsLinger: boolean;
  readonly freeBytes: number;
  /** The text of `lux9.yaml`. */
  readonly yaml: string;
  /** The usual folders of a user that the node does not have yet. */
  readonly folders: readonly string[];
  /** The folders that it has, and the paths of its tree that `lux9.yaml` takes. */
  readonly knownFolders: readonly string[];
  readonly takenPaths: readonly string[];
  readonly listeners: readonly HttpListen[];
  /** The machine's address in its local network. */
  readonly address?: string;
  /** Absent where no systemd manages the user's services. */
  readonly unit?: Unit;
}

/** The keys of `user-dirs.dirs`, with their usual names. */
const USER_FOLDERS = { DOCUMENTS: "Documents", PICTURES: "Pictures", MUSIC: "Music" };

/** Changes nothing. `next` is the text that will replace `lux9.yaml`. */
export async function survey(home: string, next?: string): Promise<Survey> {
  const yaml = textOf(join(home, "lux9.yaml"));
  const config = parseConfig(next ?? yaml, join(home, "lux9.yaml"), SERVICE_KEYS);
  const unit = await unitFor(home);
  // After a boot or an installation, a step without the node would take the home from it.
  if (unit?.isEnabled && await stateOf(unit) === "active") await awaitNode(home, unit);
  await using tree = await connectToNode({ home }).catch(() => undefined);
  const error = tree && JSON.parse(await tree.readText("/status.json")).configuration;
  // Applying the plan would bring those edits along, unseen.
  if (error && next === undefined) {
    throw new Exit("failed", `${error}. Run lux9 init again after lux9 apply`);
  }
  const synced = (config as { folders?: readonly { folder: string; path: string }[] }).folders ?? [];
  const knownFolders = [
    ...config.mounts.flatMap((mount) => "host" in mount ? [mount.host] : []),
    ...synced.map(({ folder }) => folder),
  ].map((folder) => resolve(home, withUserFolder(folder)));
  const identity = await meshIdentityIn(home, tree);
  let above = home;
  while (!exists(above)) above = dirname(above);
  return {
    home,
    yaml,
    knownFolders,
    isRunning: tree !== undefined,
    standing: identity,
    unit,
    isInMesh: identity?.isExpelled === false,
    isEdited: Boolean(error),
    freeBytes: roomAt(above).available,
    folders: usualFolders().filter((folder) => !knownFolders.includes(folder)),
    takenPaths: [...config.mounts.map(({ at }) => at), ...synced.map(({ path }) => path)],
    listeners: (config.http ?? []).map(parseHttpListen),
    // Without netlink the address is unknown, as on a machine that has no network.
    address: await ignoreErrno(["EOPNOTSUPP"], Promise.try(localAddress, isPermitted)),
    needsLinger: unit !== undefined && !unit.isSystem && !await lingers(),
  };
}

/** Desktops translate the names of these folders, and note them in `user-dirs.dirs`. */
function usualFolders(): string[] {
  const user = userFolder();
  if (user === undefined) return [];
  const noted = textOf(join(absolute("XDG_CONFIG_HOME") ?? join(user, ".config"), "user-dirs.dirs"));
  const folders = Object.entries(USER_FOLDERS).map(([key, name]) => {
    const path = new RegExp(`^XDG_${key}_DIR="(.*)"$`, "m").exec(noted)?.[1];
    return resolve(user, path?.replace(/^\$HOME\/?/, "") ?? name);
  });
  // A folder that is switched off there points to the user's home.
  return [...new Set(folders)].filter((folder) =>
    folder !== resolve(user) && statIfThere(folder)?.isDirectory
  );
}

function textOf(path: string): string {
  return exists(path) ? readFileSync(path, "utf8") : "";
}
