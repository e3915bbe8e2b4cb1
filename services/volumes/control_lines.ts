import { type MaybePromise, NineError, type RequestContext } from "../../9p/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import type { RetentionConfig } from "../../node/config/mod.ts";
import { inoAt } from "../../state/store/ino_at.ts";
import { COMPANIONS } from "../../state/store/sqlite_files.ts";
import type { Volumes } from "./volumes.ts";
import { retentionBounds } from "./retention_bounds.ts";

/** An idle node has not loaded the server of volumes. */
const loadMoments = (): Promise<typeof import("../../servers/volume/history/moments.ts")> =>
  import(import.meta.resolve("../../servers/volume/history/moments.ts"));

export const VOLUME_USAGE =
  "volume create|serve|gc|rm NAME, volume purge NAME PATH, volume retention NAME reset|KEY=VALUE…, " +
  "volume local|unlocal NAME GLOB…, snapshot create|rm VOLUME NAME or " +
  "snapshot restore VOLUME NAME BACKUP-NAME [PATH [FORMER-PATH]]";

export interface VolumeLinesOptions {
  readonly volumes: Volumes;
  /** Where a volume is mounted. */
  placesOf(name: string): string[];
  /** Whether it is mounted, or bound to somewhere else. */
  isServed(name: string): Promise<boolean>;
  /** Makes a volume and mounts it. */
  show(name: string, by: RequestContext): Promise<void>;
  /** Mounts a volume that is new in the home, unless it has a place already. */
  serve(name: string, by: RequestContext): Promise<void>;
  /** Unmounts the snapshots of a volume that is mounted nowhere. */
  hide(name: string, by: RequestContext): void;
  /** Takes a volume that is gone out of `lux9.yaml`. */
  removed(name: string): Promise<void>;
  /** Changes the globs of a volume's local folders, also in `lux9.yaml`. */
  changeLocal(name: string, change: (globs: readonly string[]) => string[]): Promise<void>;
  /** Changes the bounds that a volume's history has of its own, also in `lux9.yaml`. */
  changeRetention(name: string, change: (before: RetentionConfig) => RetentionConfig): Promise<void>;
  /** Changes a volume's files at and below `names` past the namespace, when no borrow or WebDAV lock is in the way. */
  change(
    name: string,
    names: readonly string[],
    by: RequestContext,
    act: () => Promise<void>,
  ): MaybePromise<void>;
  /** Reports that the files at a path were restored. */
  restored(path: string, by: RequestContext): Promise<void>;
}

/** Handles the lines of `/ctl` that begin with `volume` and `snapshot`. */
export function volumeLines(
  options: VolumeLinesOptions,
): (line: string, by: RequestContext) => Promise<void> {
  const { volumes } = options;

  async function restore(words: string[], by: RequestContext): Promise<void> {
    const [volume, name, before, path = "", former = path] = words;
    checkSnapshotName(before);
    const names = namesIn(path);
    const store = await volumes.store(volume);
    // The journals of a database come and go with it, so synced folders and mounts must hear of them too.
    const journals = () => COMPANIONS.filter((suffix) => inoAt(store.index, names.join("/") + suffix));
    await store.lag();
    const earlier = journals();
    await options.change(
      volume,
      names,
      by,
      () => store.restore(name, names, before, by.user.name, namesIn(former)),
    );
    const suffixes = names.length === 0 ? [] : new Set([...earlier, ...journals()]);
    for (const at of options.placesOf(volume)) {
      const top = [at.replace(/\/$/, ""), ...names].join("/") || "/";
      for (const suffix of [...suffixes, ""]) await options.restored(top + suffix, by);
    }
  }

  async function remove(name: string, by: RequestContext): Promise<void> {
    if (volumes.served().includes(name) && await options.isServed(name)) {
      const at = options.placesOf(name).map((path) => `at ${path}`).join(" and ") || "at another path";
      throw new NineError("EBUSY", `The volume ${name} is busy, mounted ${at}: unmount it first`);
    }
    await volumes.remove(name, () => options.hide(name, by));
    await options.removed(name);
  }

  return async (line, by) => {
    const [command, action, ...words] = splitWords(line);
    const [name, snapshot] = words;
    if (command === "volume" && ["local", "unlocal"].includes(action) && words.length > 1) {
      const globs = words.slice(1);
      return await options.changeLocal(name, (before) => [
        ...before.filter((glob) => !globs.includes(glob)),
        ...action === "local" ? globs : [],
      ]);
    }
    if (command === "volume" && action === "retention" && words.length > 1) {
      const bounds = retentionBounds(words.slice(1).filter((word) => word !== "reset"));
      return await options.changeRetention(
        name,
        (before) => ({ ...!words.includes("reset", 1) && before, ...bounds }),
      );
    }
    switch (`${command} ${action} ${words.length}`) {
      case "volume create 1":
        return await options.show(name, by);
      case "volume serve 1":
        return await options.serve(name, by);
      case "volume rm 1":
        return await remove(name, by);
      case "volume gc 1":
        return await (await volumes.store(name)).collect();
      case "volume purge 2":
        await (await volumes.store(name)).purge(namesIn(words[1]));
        return await volumes.purged.emitAndWait();
      case "snapshot create 2":
        checkSnapshotName(snapshot);
        return await (await volumes.store(name)).snapshot(snapshot, by.user.name);
      case "snapshot rm 2":
        return await (await volumes.store(name)).unsnapshot(snapshot, by.user.name);
      case "snapshot restore 3":
      case "snapshot restore 4":
      case "snapshot restore 5":
        return await restore(words, by);
    }
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(line)}: write ${VOLUME_USAGE}`,
    );
  };
}

/** The answer of `/volumes.query` to a line, as JSON. Nothing changes by it. */
export async function answerQuery(volumes: Volumes, line: string): Promise<unknown> {
  const [about, name, path, ...more] = splitWords(line);
  if (about === "moments" && path !== undefined) {
    const { momentsNamed } = await loadMoments();
    return await momentsNamed(await volumes.store(name), namesIn(path), more);
  }
  if (about === "removed" && path !== undefined && more.length === 0) {
    const { momentsOfRemoved } = await loadMoments();
    return await momentsOfRemoved(await volumes.store(name), namesIn(path));
  }
  if ((about === "snapshots" || about === "deleted") && name !== undefined && path === undefined) {
    return await (await volumes.store(name)).report(about, []);
  }
  if (about !== "usage" && about !== "purge" || path === undefined || more.length > 0) {
    throw new NineError(
      "EINVAL",
      `${
        JSON.stringify(line)
      }: write usage|purge|removed VOLUME PATH, snapshots|deleted VOLUME, or moments VOLUME PATH WHEN…`,
    );
  }
  return await (await volumes.store(name)).report(about, namesIn(path));
}

function checkSnapshotName(name: string): void {
  if (/^[^/@\0][^/\0]{0,199}$/.test(name) && name !== "." && name !== "..") return;
  throw new NineError(
    "EINVAL",
    `${
      JSON.stringify(name)
    } is not a snapshot name: write at most 200 characters, without "/", and without "@" at the start`,
  );
}

/** The names of a path from the root of a volume on. */
function namesIn(path: string): string[] {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  if (!names.includes("..")) return names;
  throw new NineError("EINVAL", `${JSON.stringify(path)} contains ..: write the path without it`);
}
