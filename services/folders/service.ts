import type { RequestContext } from "../../9p/mod.ts";
import type { FolderSpec, RightsCursor, RunningFolder } from "./sync/mod.ts";
import type { NodeFoldersOptions } from "./options.ts";
import { exists, ignoreErrno } from "../../os/mod.ts";
import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import { refusal } from "../../node/config/mod.ts";
import { type FolderEntry, FOLDERS } from "./settings.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { listChanges } from "../../node/service/changes.ts";
import { log } from "../base/log/service.ts";
import { mesh } from "../mesh/service.ts";
import { mounts } from "../mounts/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import type { AwaitedChanges, PendingPaths, SentChanges } from "./folder_handover.ts";
import type { NestedFolder } from "./backups/nested_folders.ts";
import type { BackedUpFolder } from "./folder_reports.ts";
import type { SyncedFolder } from "../../node/policies/node_policies.ts";
import { checkCopiesStayDenied, checkFoldersKeepDenials } from "../../node/policies/replicas_beside.ts";
import { splitLines } from "../../lib/text/words.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** Plain folders: `folders` of lux9.yaml, their status in `/folders`, and the lines of `/folders.ctl`. */
export const folders = declareService({
  name: "folders",
  needs: { log, volumes, mounts, mesh },
  paths: {
    folders: { kind: "control" },
    "folders.json": { kind: "control" },
    "folders.ctl": { kind: "control" },
  },
  keys: { folders: FOLDERS },
  home: ["folders"],
  async start(node, needs) {
    const { home, namespace, call, configuration, owned } = node;
    let declared: readonly FolderEntry[] = [];
    let isStopped = false;
    const vaults: NodeFoldersOptions["vaults"] = {};
    let lockedFiles: NodeFoldersOptions["lockedFiles"] = () => 0;
    const all = new AtFirstUse(async () =>
      new (await load()).NodeFolders({
        home,
        namespace,
        call,
        configuration,
        catchUp,
        copyOf: needs.mesh.copyOf,
        vaults,
        volumes: needs.volumes.volumes,
        lockedFiles: (store, side, paths) => lockedFiles(store, side, paths),
        mergeGlobs: () => node.config.merge,
        onError: (folder, path, reason) =>
          needs.log.error({ user: owned.uid, request: `folder ${folder}`, path, code: "EIO", reason }),
      })
    );

    async function catchUp(volume: string, signal: AbortSignal): Promise<Gap[]> {
      const gaps = await needs.mesh.catchUp(volume, signal);
      await needs.volumes.announced();
      return gaps;
    }

    async function facts(volume: string): Promise<FolderFacts[]> {
      await starting;
      if (all.value === undefined) return [];
      await needs.volumes.announced();
      return await all.value.facts(volume);
    }

    async function apply({ folders = [] }: { folders?: readonly FolderEntry[] }): Promise<void> {
      declared = folders;
      node.policies.setFolders(await syncedFolders(folders));
      if (folders.length === 0 && !all.isUsed && !hasIndex(home)) return;
      const running = await all.get();
      if (!isStopped) await running.declare(declared);
    }

    async function checkDenials(next: typeof node.config): Promise<void> {
      if (node.policies.policy.rules.length === 0) return;
      const synced = await syncedFolders(next.folders ?? []);
      await checkFoldersKeepDenials(node.policies, synced);
      const unmounted = node.config.mounts
        .filter((mount) =>
          "host" in mount &&
          !next.mounts.some((one) => one.at === mount.at && "host" in one && one.host === mount.host)
        )
        .map(({ at }) => at);
      const isThere = async (path: string) =>
        await ignoreErrno(["ENOENT", "ENOTDIR"], namespace.walkPath(path, call)) !== undefined;
      await checkCopiesStayDenied(node.policies, synced, unmounted, isThere);
    }

    /** The files name the machine's folders, and a line makes the node write to one. */
    const checkAccess = (by: RequestContext) => requireDirectOwner(by, "see and change its plain folders");

    async function rows(by: RequestContext) {
      checkAccess(by);
      await starting;
      return await all.value?.rows() ?? [];
    }

    declared = node.config.folders ?? [];
    node.policies.setFolders(await syncedFolders(declared));
    node.policies.isKeptOut = async (names, synced) => (await load()).isKeptOut(node, names, synced);
    // Not before quotas, policies and the mesh's rights are in force.
    const starting = node.services.started.then(() => apply({ folders: declared }));
    // Each request for the folders waits for this, and gets its error.
    starting.catch(() => {});
    needs.mesh.folders.facts = facts;
    const host = { namespace, call, volumes: needs.volumes.volumes };
    host.volumes.findFolders = async (volume) =>
      declared.length === 0 ? [] : await (await load()).foldersInVolume(host, volume, declared);
    return {
      facts,
      async reports(volume: string, cursors: readonly RightsCursor[]): Promise<BackedUpFolder[]> {
        await starting;
        return await all.value?.reports(volume, cursors) ?? [];
      },
      declared: () => declared,
      nestedIn: async (volume: string): Promise<NestedFolder[]> => await all.value?.nestedIn(volume) ?? [],
      async declaredIn(volume: string): Promise<FolderEntry[]> {
        await starting;
        return await all.value?.entriesIn(volume, declared) ?? [];
      },
      formerBackupsIn: async (volume: string): Promise<FolderEntry[]> =>
        (await load()).formerBackupFolders(configuration, volume),
      vaults,
      async add(entry: FolderEntry, takesOver?: boolean): Promise<void> {
        await starting;
        await (await all.get()).commands.add(entry, takesOver);
      },
      hasOneWayBackup: async (volume: string): Promise<boolean> =>
        declared.some(({ backup }) => backup) && await (await all.get()).hasOneWayBackup(volume, declared),
      /** Waits until a volume has the changes of its connected copies and of its folders. Returns the stages that failed. */
      async flush(volume: string, signal: AbortSignal): Promise<Gap[]> {
        await starting;
        return [...await catchUp(volume, signal), ...await all.value?.flush(volume, signal) ?? []];
      },
      setLockedFiles: (count: NodeFoldersOptions["lockedFiles"]): void => void (lockedFiles = count),
      async pendingPaths(volume: string): Promise<PendingPaths | undefined> {
        await starting;
        return await all.value?.pendingPaths(volume);
      },
      async awaitSent(
        volume: string,
        changes: SentChanges,
        signal: AbortSignal,
      ): Promise<string | undefined> {
        await starting;
        return await all.value?.awaitSent(volume, changes, signal);
      },
      async awaitReceived(
        volume: string,
        changes: AwaitedChanges,
        signal: AbortSignal,
      ): Promise<string | undefined> {
        await starting;
        return await all.value?.awaitReceived(volume, changes, signal);
      },
      /** Syncs a folder that is not in `folders`, until the caller stops it. */
      start: async (spec: FolderSpec): Promise<RunningFolder> => await (await all.get()).start(spec),
      /** Deletes the index of such a folder, while it is not running. */
      forget: async (name: string): Promise<void> => (await all.get()).forget(name),
      files: {
        folders: {
          mode: 0o400,
          isListed: false,
          text: async (by) =>
            (await rows(by)).map((row) => statusText(JSON.parse(JSON.stringify(row)))).join("\n"),
        },
        "folders.json": { mode: 0o400, isListed: false, text: async (by) => jsonText(await rows(by)) },
        "folders.ctl": {
          mode: 0o200,
          isListed: false,
          splitLines,
          async command(line, by) {
            checkAccess(by);
            await starting;
            await (await all.get()).commands.run(line, by);
          },
        },
      },
      status() {
        const count = all.value?.errorCount() ?? 0;
        return count > 0 ? { folderTrouble: `${count} not in sync: lux9 folder ls says why` } : {};
      },
      async verify(next) {
        const entries = next.folders ?? [];
        const locations = entries.length === 0 ? [] : await (await all.get()).locationsOf(entries);
        for (const [i, entry] of entries.entries()) {
          try {
            (await all.get()).checkPlace(locations[i], locations.slice(0, i));
            await (await all.get()).checkNoVault(entry, declared);
            await (await all.get()).checkMode(entry, declared);
            await (await all.get()).checkEncryption(entry, declared);
          } catch (thrown) {
            throw refusal(next, ["folders", i], thrown);
          }
        }
        // The end of a trial restores everything.
        if (!configuration.status().trial) await checkDenials(next);
        const warnings = await all.value?.removalWarnings(entries, declared) ?? [];
        return listChanges("folders", declared.map(describe), entries.map(describe), [
          "sync",
          "stop syncing",
        ]).concat(warnings.map((text) => ({ key: "folders", action: "change", text: `warning: ${text}` })));
      },
      apply,
      async stop() {
        isStopped = true;
        await (await all.settled())?.stop();
      },
    };
  },
});

function describe({ folder, path, direction = "both", paused, thin, backup }: FolderEntry): string {
  const settings = [
    ...direction === "both" ? [] : [direction],
    ...thin ? ["thin"] : [],
    ...backup ? [backup.twoWay ? "two-way backup" : "backup"] : [],
    ...backup?.exclude?.map((pattern) => `without ${pattern}`) ?? [],
    ...backup?.excludeCaches ? ["without caches"] : [],
    ...backup?.includeIgnored?.map((dir) => `with the ignored files of ${dir}`) ?? [],
    ...paused ? ["paused"] : [],
  ];
  return `the folder ${folder} with ${path}${settings.length > 0 ? ` (${settings.join(", ")})` : ""}`;
}

/** The folders as the policies need them. */
async function syncedFolders(entries: readonly FolderEntry[]): Promise<SyncedFolder[]> {
  if (entries.length === 0) return [];
  const { localRealPath }: typeof import("./real_path.ts") = await import(
    import.meta.resolve("./real_path.ts")
  );
  return entries.map(({ folder, path, direction }) => ({
    folder: localRealPath(folder, false),
    path,
    sends: direction !== "receive-only",
  }));
}

function hasIndex(home: string): boolean {
  const folder = `${home}/folders`;
  return exists(folder) && Deno.readDirSync(folder).some(({ name }) => name.startsWith("folder-"));
}
