import { reasonOf, type RequestContext } from "../../9p/mod.ts";
import { KEYS, type RetentionConfig, retentionOf } from "../../node/config/mod.ts";
import type { VolumeMounts } from "../../node/mounts/mod.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import { VOLUME_USAGE, volumeLines } from "./control_lines.ts";
import { changeAt, receivedChanges } from "./received_changes.ts";
import { haveSameSettings, localGlobsOf, settingChanges } from "./settings.ts";
import { MountPoints } from "./mount_points.ts";
import { SettingsEditor } from "./settings_editor.ts";
import { statusFiles } from "./status_files.ts";
import { Volumes } from "./volumes.ts";
import { runAll, valueChanges } from "../../node/service/changes.ts";
import { log } from "../base/log/service.ts";
import { declareService, DESCRIPTION, type Service } from "../../node/service/declaration.ts";

/** A node without replicas does not need it. */
const loadHiddenCommits = (): Promise<typeof import("./hidden_commits.ts")> =>
  import(import.meta.resolve("./hidden_commits.ts"));

export interface VolumeService extends Service, VolumeMounts {
  /** Writes the bounds of a volume's history to lux9.yaml. */
  changeRetention(name: string, change: (before: RetentionConfig) => RetentionConfig): Promise<void>;
  readonly volumes: Volumes;
  /** Resolves when the changes that other copies have sent so far are events of the tree. */
  announced(): Promise<void>;
  /** Removes a volume with its history, wherever it is mounted. */
  drop(name: string, by: RequestContext): Promise<void>;
  /**
   * Makes room for another volume of that name: removes one that was never written to, and gives any other
   * one the name `to`, under /vol. Returns where it was mounted. EEXIST, with nothing changed, without `to`.
   */
  makeRoom(name: string, to: string | undefined, by: RequestContext): Promise<string[]>;
}

/** `/vol`: the home's volumes that have no other place, `/volumes`, and the lines of `/ctl` that make and remove them. */
export const volumes = declareService({
  name: "volumes",
  needs: { log },
  paths: {
    volumes: DESCRIPTION,
    "volumes.json": DESCRIPTION,
    "volumes.query": { kind: "control", isReserved: true },
  },
  keys: {
    retention: KEYS.retention,
    volumes: KEYS.volumes,
    copies: KEYS.copies,
    merge: KEYS.merge,
    local: KEYS.local,
  },
  home: ["volumes", "key"],
  start(node, { log }): VolumeService {
    const { home, users, namespace, owned, call, configuration, onRested, restMs } = node;
    /** Keeps the events of other replicas' changes in arrival order. */
    let telling = Promise.resolve();
    let keeping = Promise.resolve();
    let running = node.config;
    const volumes = new Volumes({
      home,
      owned,
      retention: (name) => retentionOf(running, name),
      settings: () => ({ copies: running.copies, merge: running.merge }),
      localGlobs: (name) => localGlobsOf(running, name),
      principals: users.principals,
      isDurableAtClunk: (name) =>
        running.mounts.some((mount) =>
          "volume" in mount && mount.volume === name && mount.durable === "clunk"
        ),
      onError: (name, reason) => reportVolumeError(name, "EIO", reason),
      onConflict(name, event, path, of) {
        for (const place of mounts.placesOf(name)) {
          const at = place.replace(/\/$/, "");
          log.event({ event, path: at + path, from: at + of, user: owned.uid });
        }
      },
      onReceived(name, store, span) {
        if (!span.isLocal) {
          keeping = keeping.then(async () => {
            const [place] = mounts.placesOf(name);
            const { keepHiddenCommits } = await loadHiddenCommits();
            if (place !== undefined) await keepHiddenCommits(store, span, { namespace, place, call });
          }).catch((thrown) =>
            reportVolumeError(
              name,
              "EIO",
              `A conflict in a git repository may be hidden, so run git fsck: ${reasonOf(thrown)}`,
            )
          );
        }
        if (!namespace.events.isWatched) return;
        const reporting = telling.then(async () => {
          const changes = await receivedChanges(store, span);
          for (const place of mounts.placesOf(name)) {
            await namespace.changed(changes.map((change) => changeAt(place, change, owned.uid)), call);
          }
        });
        telling = namespace.events.reportLate(reporting).catch((thrown) =>
          reportVolumeError(name, "EIO", `Changes of another replica cannot be told: ${reasonOf(thrown)}`)
        );
      },
      mergeRefusal(name) {
        const borrow = namespace.gate.borrows?.describeIn(volumeStore(name));
        return borrow && `The volume takes no changes from other replicas while ${borrow}`;
      },
      onRested,
      restMs,
    });
    const mounts: MountPoints = new MountPoints({ volumes, namespace, call, onError: reportVolumeError });
    const settings = new SettingsEditor({ configuration, volumes, running: () => running });

    function reportVolumeError(name: string, code: string, reason: string): void {
      log.error({ user: owned.uid, request: `volume ${name}`, code, reason });
    }

    const command = volumeLines({
      volumes,
      placesOf: (name) => mounts.placesOf(name),
      isServed: async (name) => namespace.uses(await volumes.server(name)),
      show: (name, by) => mounts.create(name, by),
      serve: (name, by) => mounts.serve(name, by),
      hide: (name, by) => mounts.hidePast(name, by),
      removed: (name) => settings.remove(name),
      changeLocal: (name, change) => settings.changeLocal(name, change),
      changeRetention: (name, change) => settings.changeRetention(name, change),
      change(name, names, by, act) {
        const store = volumeStore(name);
        // A restore also reaches files by their hard links, and those that were moved away.
        return namespace.gate.change({ kind: "move", places: [{ store, names: [] }] }, by, () => {
          namespace.gate.locks?.checkNames([{ store, names }], by);
          return act();
        });
      },
      restored: (path, by) => namespace.restored(path, by),
    });

    return {
      volumes,
      placesOf: (name, into) => mounts.placesOf(name, into),
      mount: (name, at, more, into) => mounts.mount(name, at, more, into),
      showPast: (name, into) => mounts.showPast(name, into),
      drop: (name, by) => mounts.drop(name, by),
      makeRoom: (name, to, by) => mounts.makeRoom(name, to, by),
      changeRetention: (name, change) => settings.changeRetention(name, change),
      announced: () => telling,
      files: statusFiles(volumes, mounts, owned.uid),
      commands: { volume: command, snapshot: command },
      usage: VOLUME_USAGE,
      verify: async (next) => [
        ...await settingChanges(running, next, [...new Set([...volumes.names(), ...volumes.served()])]),
        ...valueChanges("merge", running.merge, next.merge),
      ],
      async apply(config) {
        const before = running;
        running = config;
        const differing = volumes.opened().filter((name) => !haveSameSettings(before, config, name));
        await runAll(differing.map((name) => () => volumes.renew(name)));
        // A change of the local folders shows and hides names.
        if (differing.length > 0) namespace.events.invalidate({});
      },
      async stop() {
        await keeping;
        await volumes.close();
      },
    };
  },
});
