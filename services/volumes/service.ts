import { type Call, Errno, errnoName, errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import type { MountOptions, Namespace } from "../../namespace/mod.ts";
import {
  KEYS,
  type RetentionConfig,
  retentionIn,
  retentionOf,
  undeclaredIn,
  unsubscribedIn,
} from "../../node/config/mod.ts";
import type { VolumeMounts } from "../../node/mounts/mod.ts";
import { volumeOrigin, volumeStore } from "../../node/policies/origins.ts";
import { answerQuery, VOLUME_USAGE, volumeLines } from "./control_lines.ts";
import { changeAt, receivedChanges } from "./received_changes.ts";
import { haveSameSettings, localGlobsOf, settingChanges } from "./settings.ts";
import { Volumes } from "./volumes.ts";
import { runAll, valueChanges } from "../../node/service/changes.ts";
import { log } from "../log/service.ts";
import { declareService, DESCRIPTION, type Server, type Service } from "../../node/service/declaration.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import type { Origin } from "../../namespace/mod.ts";
import { isOwnerByName } from "../../node/users/mod.ts";
import { localIn } from "./edits.ts";

export interface VolumeService extends Service, VolumeMounts {
  /** Writes the bounds of a volume's history to lux9.yaml. */
  changeRetention(name: string, change: (before: RetentionConfig) => RetentionConfig): Promise<void>;
  readonly volumes: Volumes;
  /** Resolves when the changes that other copies have sent so far are events of the tree. */
  announced(): Promise<void>;
  /** Removes a volume with its history, wherever it is mounted. */
  drop(name: string, by: Call): Promise<void>;
  /**
   * Makes room for another volume of that name: removes one that was never written to, and gives any other
   * one the name `to`, under /vol. Returns where it was mounted. EEXIST, with nothing changed, without `to`.
   */
  makeRoom(name: string, to: string | undefined, by: Call): Promise<string[]>;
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
      onTrouble: (name, reason) => trouble(name, "EIO", reason),
      onConflict(name, event, path, of) {
        for (const place of placesOf(name)) {
          const at = place.replace(/\/$/, "");
          log.event({ event, path: at + path, from: at + of, user: owned.uid });
        }
      },
      onReceived(name, store, span) {
        if (!namespace.events.isWatched) return;
        telling = telling.then(async () => {
          const changes = await receivedChanges(store, span);
          for (const place of placesOf(name)) {
            await namespace.changed(changes.map((change) => changeAt(place, change, owned.uid)), call);
          }
        }).catch((thrown) =>
          trouble(name, "EIO", `Changes of another copy cannot be told: ${reasonOf(thrown)}`)
        );
      },
      mergeRefusal(name) {
        const borrow = namespace.gate.borrows?.describeIn(volumeStore(name));
        return borrow && `The volume takes no changes from other copies while ${borrow}`;
      },
      onRested,
      restMs,
    });

    function trouble(name: string, code: string, reason: string): void {
      log.error({ user: owned.uid, request: `volume ${name}`, code, reason });
    }

    function placesOf(name: string, into = namespace): string[] {
      return placesOfLabel(volumeLabel(name), into);
    }

    async function mount(
      name: string,
      at: string,
      more: Omit<MountOptions, "label"> = {},
      into = namespace,
    ): Promise<void> {
      // A command that has edited lux9.yaml finds the volume mounted by that.
      if (into === namespace && placesOf(name).includes(at)) return;
      let server: Server;
      try {
        server = await volumes.server(name);
      } catch (thrown) {
        trouble(name, errnoName(errnoOf(thrown)), `The volume cannot be opened: ${reasonOf(thrown)}`);
        if (errnoOf(thrown) !== Errno.ENOSPC) return;
        // It opens at its first use after the disk has room again.
        volumes.defer(name);
        server = await volumes.server(name);
      }
      await into.mount(server, at, call, { ...more, ...mountOptions(name) });
    }

    async function showPast(name: string, into = namespace): Promise<void> {
      if (placesOfLabel(pastLabel(name), into).length > 0) return;
      const origin: Origin = {
        kind: "snapshots",
        store: volumeStore(name),
        present: (file) => volumes.presentPaths(name, file),
      };
      const past = { label: pastLabel(name), isExportable: true, origin };
      await into.mount(await volumes.past(name), `/snap/${name}`, call, past);
    }

    async function mountAtVol(name: string, server: Server, by: Call): Promise<void> {
      await namespace.mount(server, `/vol/${name}`, by, mountOptions(name));
      await showPast(name);
    }

    async function drop(name: string, by: Call): Promise<void> {
      hide(name, by);
      await volumes.remove(name, () => {});
    }

    function hide(name: string, by: Call): void {
      for (const at of placesOf(name)) namespace.unmount(at, by, volumeLabel(name));
      if (placesOfLabel(pastLabel(name), namespace).length > 0) {
        namespace.unmount(`/snap/${name}`, by, pastLabel(name));
      }
    }

    async function makeRoom(name: string, to: string | undefined, by: Call): Promise<string[]> {
      const places = placesOf(name);
      if (!volumes.names().includes(name)) {
        hide(name, by);
        volumes.undefer(name);
        return places;
      }
      if (await volumes.isUnused(name)) {
        await drop(name, by);
        return places;
      }
      if (to === undefined) {
        throw new NineError(
          "EEXIST",
          `This node has another volume ${name}: merge its files into the shared one with --merge, or choose a name with --as`,
        );
      }
      hide(name, by);
      await volumes.rename(name, to);
      await mountAtVol(to, await volumes.server(to), by);
      return places;
    }

    async function changeRetention(
      name: string,
      change: (before: RetentionConfig) => RetentionConfig,
    ): Promise<void> {
      (await volumes.store(name)).makeRoom();
      const own = (text: string) => retentionOf({ volumes: configuration.parse(text).volumes }, name);
      await configuration.edit(
        `volume retention ${name}`,
        (text) => retentionIn(text, name, change(own(text))),
      );
    }

    const command = volumeLines({
      volumes,
      placesOf,
      isServed: async (name) => namespace.uses(await volumes.server(name)),
      async show(name, by) {
        await mountAtVol(name, await volumes.create(name), by);
      },
      async serve(name, by) {
        if (!volumes.names().includes(name)) throw new NineError("ENOENT", `The home has no volume ${name}`);
        // A deferred volume is mounted from the start.
        if (placesOf(name).length === 0) await mountAtVol(name, await volumes.server(name), by);
      },
      hide: (name, by) => namespace.unmount(`/snap/${name}`, by, pastLabel(name)),
      async removed(name) {
        // Else the next start would subscribe to it, or create it, again.
        const shared = running.subscriptions?.find(({ volume, as = volume }) => as === name)?.volume;
        if (shared) await configuration.edit(`volume rm ${name}`, (text) => unsubscribedIn(text, shared));
        if (!running.volumes?.some(({ volume }) => volume === name)) return;
        await configuration.edit(`volume rm ${name}`, (text) => undeclaredIn(text, name));
      },
      async changeLocal(name, change) {
        const edit = (text: string) =>
          localIn(text, name, change(localGlobsOf(configuration.parse(text), name)));
        await configuration.edit(`volume local ${name}`, edit);
      },
      changeRetention,
      // A restore also reaches files by their hard links, and those that were moved away.
      change: (name, by, act) =>
        namespace.gate.change({ kind: "move", places: [{ store: volumeStore(name), names: [] }] }, by, act),
      restored: (path, by) => namespace.restored(path, by),
    });

    async function status(): Promise<Record<string, unknown>[]> {
      return (await volumes.status()).map(({ name, ...rest }) => ({
        name,
        at: placesOf(String(name)),
        ...rest,
      }));
    }

    return {
      volumes,
      placesOf,
      mount,
      showPast,
      drop,
      makeRoom,
      changeRetention,
      announced: () => telling,
      files: {
        volumes: { text: async () => (await status()).map((one) => statusText(one)).join("\n") },
        "volumes.json": { text: async () => jsonText(await status()) },
        "volumes.query": {
          mode: 0o600,
          isListed: false,
          async answer(line, { user }) {
            // The answers name every file that a volume ever had, whatever the policies say of it.
            if (!isOwnerByName(user, owned.uid)) {
              throw new NineError("EACCES", `Only ${owned.uid} may ask what the volumes hold`);
            }
            return jsonText(await answerQuery(volumes, line));
          },
        },
      },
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
      },
      stop: () => volumes.close(),
    };
  },
});

function placesOfLabel(wanted: string, namespace: Namespace): string[] {
  return namespace.mounts().flatMap(({ path, members }) =>
    members.some(({ label }) => label === wanted) ? [path] : []
  );
}

function mountOptions(name: string): MountOptions {
  return { origin: volumeOrigin(name), label: volumeLabel(name), isExportable: true, isExclusive: true };
}

/** How `/ns` names a volume, and the snapshots of one. */
const volumeLabel = (name: string) => `volume:${name}`;
const pastLabel = (name: string) => `snap:${name}`;
