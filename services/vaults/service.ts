import { NineError, type RequestContext } from "../../9p/mod.ts";
import { Errno, errnoOf, exists, isPresent, reasonOf } from "../../os/mod.ts";
import { unlistedServers } from "../../namespace/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import type { NodeVaults } from "./mod.ts";
import { log } from "../base/log/service.ts";
import { mesh } from "../mesh/service.ts";
import { folders } from "../folders/service.ts";
import { links } from "../links/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { requireDirectOwner, requireUnscopedOwner } from "../../node/users/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { policyFiles } from "../policies/service.ts";

const loadVaults = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));
const loadOwnPoints = (): Promise<typeof import("./browse/own_points.ts")> =>
  import(import.meta.resolve("./browse/own_points.ts"));

/** `/vaults`, `/restore-points` and `/vaults.ctl`: encrypted copies of volumes. Nothing is loaded until the node or its mesh has a vault. */
export const vaults = declareService({
  name: "vaults",
  needs: { log, volumes, mesh, folders, links, policyFiles },
  paths: {
    vaults: { kind: "control" },
    "vaults.json": { kind: "control" },
    "vaults.ctl": { kind: "control" },
    "restore-points": { kind: "control" },
  },
  home: ["vaults"],
  streams: { vault: /^$/ },
  async start(node, needs) {
    const folder = `${node.home}/vaults`;
    const { volumes } = needs.volumes;
    let isStopped = false;
    const onError = (thrown: unknown) => needs.log.failure("vault", "/vaults", thrown);

    const loaded = new AtFirstUse(async () => {
      const { Buckets, NodeVaults, SpareWorker, volumeHost } = await loadVaults();
      return await NodeVaults.open({
        folder,
        onError,
        volumes: volumeHost(node, needs.volumes),
        volumeNames: () => volumes.names(),
        buckets: new Buckets(`${folder}/buckets`, () => node.config.mesh),
        spare: new SpareWorker(),
        isAttested: needs.mesh.isAttested,

        isLasting: node.launch?.onlySocket === undefined,
        mesh: () => needs.mesh.running,
        copyOf: needs.mesh.copyOf,
        foldersOf: needs.folders.facts,
        declaredFolders: needs.folders.declaredIn,
        formerBackupFolders: needs.folders.formerBackupsIn,
        folderReports: needs.folders.reports,
        addFolder: needs.folders.add,
        hasOneWayBackup: needs.folders.hasOneWayBackup,
        flush: (volume, signal) => needs.links.advance().then(() => needs.folders.flush(volume, signal)),
        retain: (name, days) => needs.volumes.changeRetention(name, (before) => ({ ...before, ...days })),
        isUsed: async (name) => volumes.names().includes(name) && !await volumes.isUnused(name),
      });
    });
    const load = (): Promise<NodeVaults> =>
      isStopped ? Promise.reject(new NineError("EINTR", "The node stops")) : loaded.get();

    function forOwner(call: RequestContext): Promise<NodeVaults> {
      // Commands name folders of the machine, and restore whole volumes.
      requireDirectOwner(call, "use vaults");
      return load();
    }

    const points = new AtFirstUse(async () => {
      const { backups, stopped } = await load();
      return await (await loadOwnPoints()).OwnPoints.open(
        backups,
        stopped,
        node.owned,
        needs.volumes.placesOf,
      );
    });
    await mountOnDemand(node, "restore-points", 0o500, async () => (await points.get()).server);
    const pointFiles = node.paths.defaults.get("restore-points")!;
    node.paths.closedServers.add(pointFiles);
    node.namespace.openToScopes.add(pointFiles);
    // A search of the whole tree would download every backup.
    unlistedServers.add(pointFiles);

    const hasVault = () => needs.mesh.running?.kept.members.some(({ isVault }) => isVault) === true;

    const changed = () =>
      void (loaded.value ? loaded.value.meshChanged() : !isStopped && hasVault() && load().catch(onError));
    needs.mesh.use({ changed, met: changed });
    needs.mesh.accept(
      "vault",
      async (duplex, { key }) =>
        needs.mesh.running?.kept.self?.isVault ? (await load()).serve(key, duplex) : duplex.close(),
    );
    needs.mesh.vaults.firstCopy = async (...args) =>
      hasVault() ? (await load()).restores.firstCopy(...args) : undefined;
    needs.mesh.vaults.catchUpWith = async (member) => await (await loaded.settled())?.catchUpWith(member);
    needs.mesh.vaults.guard = (words) =>
      load().then(({ guard }) => guard.check({ kind: "mesh", words })).catch((thrown) => {
        // Only a refusal stops the command: a failure of the guard itself must not block a revocation.
        if (errnoOf(thrown) === Errno.EBUSY) throw thrown;
        onError(thrown);
      });
    needs.policyFiles.vaults.lossesWithout = async (volume, nodes) => {
      try {
        const { guard } = await load();
        return (await guard.preview({ kind: "policy", volume, nodes })).map(({ text }) => text);
      } catch (thrown) {
        // Like a revocation, a policy must take effect even if the guard fails.
        return [`the copies of ${volume} could not be checked: ${reasonOf(thrown)}`];
      }
    };
    needs.folders.vaults.checkFolder = async (...args) =>
      await (await loaded.settled())?.checkFolder(...args);
    needs.folders.vaults.lostSettings = async (...args) =>
      await (await loaded.settled())?.lostSettings(...args);
    needs.folders.vaults.retireFolder = async (folder) =>
      await (await loaded.settled())?.retireFolder(folder) ?? false;
    needs.folders.vaults.replaceLimit = async (...args) => await (await load()).caches.replaceByThin(...args);
    needs.folders.vaults.reportChanged = (volume) => {
      for (const backup of loaded.value?.backups.active ?? []) {
        if (backup.file.volume === volume) backup.folderChanged();
      }
    };
    needs.folders.vaults.isShared = (volume) =>
      loaded.value?.backups.active.some(({ file, access }) => file.volume === volume && access.members()) ===
      true;
    needs.folders.vaults.awaitsFolder = (volume) =>
      loaded.value?.backups.active.some(({ file }) => file.volume === volume && file.awaitsFolder) === true;
    needs.folders.vaults.hasVault = (volume) =>
      loaded.value?.backups.active.some(({ file }) => file.volume === volume) === true;
    try {
      if (isPresent(`${folder}/links`) || isPresent(`${folder}/restoring`)) await load();
    } catch (thrown) {
      onError(thrown);
    }

    volumes.vaults = {
      fetch: async (volume, attempt) =>
        await (await loaded.settled())?.caches.fetch(volume, attempt) ?? false,
      evict: async (volume) => (await load()).caches.evict(volume),
      backedUpRecords: (volume, incarnation) =>
        loaded.value?.backups.active.filter(({ file }) => file.volume === volume)
          .flatMap((backup) => backup.storedRecords(incarnation)).sort((a, b) => a - b) ?? [],
      async guardRemoval(volume) {
        if (needs.mesh.copyOf(volume)) await (await load()).guard.check({ kind: "remove-volume", volume });
      },
    };
    for (const name of volumes.names()) {
      if (exists(`${volumes.folder}/${name}/cache.json`)) volumes.vaults.evict(name).catch(onError);
    }

    const file = (text: (vaults: NodeVaults) => Promise<string>) => ({
      mode: 0o400,
      get isListed() {
        return (loaded.value?.rows().length ?? 0) > 0;
      },
      text: async (call: RequestContext) => text(await forOwner(call)),
    });
    return {
      /** Empty while nothing of vaults is loaded. */
      rows: () => loaded.value?.rows() ?? [],
      /** The rows after a look at the disks. */
      report: async (isPassive?: boolean) => await loaded.value?.report(isPassive) ?? [],
      files: {
        vaults: file(async (vaults) =>
          (await vaults.report()).map((row) => statusText(JSON.parse(JSON.stringify(row)))).join("\n")
        ),
        "vaults.json": file(async (vaults) =>
          jsonText({
            vaults: await vaults.report(),
            restoredBytes: vaults.restores.bytes,
            restoreWaiting: vaults.restores.outage,
          })
        ),
        "vaults.ctl": {
          mode: 0o600,
          isListed: false,
          // The command `add` has all exclusions of a folder, and quoting can double their length.
          lineBytesMax: 256 * 1024,
          async answer(line, call) {
            const [command, member] = splitWords(line);
            if (command !== "revoking" || member === undefined) {
              return jsonText(await (await forOwner(call)).answer(command, call.signal));
            }
            // The owner's tokens may revoke a node, so they may see what that would cost.
            requireUnscopedOwner(call, "see what a revocation would cut off");
            const name = needs.mesh.running?.kept.named(member).name;
            if (name === undefined) throw new NineError("ENOENT", "This node is in no mesh");
            return jsonText(await (await load()).guard.preview({ kind: "mesh", words: ["revoke", name] }));
          },
        },
      },
      status() {
        const summary = loaded.value?.summary;
        return summary ? { vaults: summary } : {};
      },
      async verify(next, isEdit) {
        const entriesOf = ({ shares, subscriptions }: typeof next) => JSON.stringify([shares, subscriptions]);
        // A command that edits lux9.yaml has passed the guard itself.
        if (isEdit || !needs.mesh.running || entriesOf(node.config) === entriesOf(next)) return [];
        return await (await loadVaults()).configWarnings((await load()).guard, node.config, next);
      },
      async stop() {
        isStopped = true;
        await (await points.settled())?.stop();
        await (await loaded.settled())?.stop();
      },
    };
  },
});
