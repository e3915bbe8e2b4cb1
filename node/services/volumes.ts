import { type Call, Errno, errnoName, errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import type { MountOptions } from "../../namespace/mod.ts";
import { changeConfig, KEYS, localIn, retentionIn, retentionOf } from "../config/mod.ts";
import { snapshotsOrigin, volumeOrigin } from "../policies/origins.ts";
import { answerQuery, VOLUME_USAGE, volumeLines } from "../volumes/control_lines.ts";
import { changeAt, receivedChanges } from "../volumes/received_changes.ts";
import { Volumes } from "../volumes/volumes.ts";
import { log } from "./log.ts";
import { declareService, DESCRIPTION, type Server, type Service } from "./service.ts";
import { jsonText, statusText } from "../status_text.ts";

export interface VolumeService extends Service {
  readonly volumes: Volumes;
  /** Where a volume is mounted. */
  placesOf(name: string): string[];
  /** Mounts a volume. One that does not open is told of in the log: all else on the node is served. */
  mount(name: string, at: string, more?: Omit<MountOptions, "label">): Promise<void>;
  /** Mounts the snapshots of a volume at `/snap/NAME`, unless they are. */
  showPast(name: string): Promise<void>;
  /** Removes a volume with its history, wherever it is mounted. */
  drop(name: string, by: Call): Promise<void>;
  /**
   * Makes room for another volume of that name: removes one that was never written to, and gives any other one the name `to`,
   * where it is mounted at /vol. Says where it was mounted. EEXIST, with nothing changed, without `to`.
   */
  makeRoom(name: string, to: string | undefined, by: Call): Promise<string[]>;
}

/** `/vol`: the home's volumes that have no other place, `/volumes`, and the lines of `/ctl` that make and remove them. */
export const volumes = declareService({
  name: "volumes",
  needs: { log },
  paths: { volumes: DESCRIPTION, "volumes.json": DESCRIPTION, "volumes.query": { kind: "control" } },
  keys: {
    retention: KEYS.retention,
    volumes: KEYS.volumes,
    copies: KEYS.copies,
    merge: KEYS.merge,
    local: KEYS.local,
  },
  start({ home, config, users, namespace, owned, call, onRested, restMs }, { log }): VolumeService {
    /** What other copies changed is told in the order in which it came. */
    let telling = Promise.resolve();
    let { local, volumes: ownBounds } = config;
    const retention = (name: string) =>
      retentionOf({ retention: config.retention, volumes: ownBounds }, name);
    const localGlobs = (name: string) =>
      local?.flatMap((one) => one.volume === name ? one.folders : []) ?? [];
    const volumes = new Volumes({
      home,
      owned,
      retention,
      copies: config.copies,
      merge: config.merge,
      localGlobs,
      principals: users.principals,
      durableAtClunk: new Set(
        config.mounts.flatMap((mount) =>
          "volume" in mount && mount.durable === "clunk" ? [mount.volume] : []
        ),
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
      onRested,
      restMs,
    });

    function trouble(name: string, code: string, reason: string): void {
      log.error({ user: owned.uid, request: `volume ${name}`, code, reason });
    }

    function placesOf(name: string): string[] {
      return placesOfLabel(volumeLabel(name));
    }

    function placesOfLabel(wanted: string): string[] {
      return namespace.mounts().flatMap(({ path, members }) =>
        members.some(({ label }) => label === wanted) ? [path] : []
      );
    }

    async function mount(name: string, at: string, more: Omit<MountOptions, "label"> = {}): Promise<void> {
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
      await namespace.mount(server, at, call, {
        ...more,
        origin: volumeOrigin(name),
        label: volumeLabel(name),
        isExportable: true,
        isExclusive: true,
      });
    }

    async function showPast(name: string): Promise<void> {
      if (placesOfLabel(pastLabel(name)).length > 0) return;
      const past = { label: pastLabel(name), isExportable: true, origin: snapshotsOrigin(name, volumes) };
      await namespace.mount(await volumes.past(name), `/snap/${name}`, call, past);
    }

    async function mountAtVol(name: string, server: Server, by: Call): Promise<void> {
      await namespace.mount(server, `/vol/${name}`, by, {
        origin: volumeOrigin(name),
        label: volumeLabel(name),
        isExportable: true,
        isExclusive: true,
      });
      await showPast(name);
    }

    async function drop(name: string, by: Call): Promise<void> {
      hide(name, by);
      await volumes.remove(name, () => {});
    }

    function hide(name: string, by: Call): void {
      for (const at of placesOf(name)) namespace.unmount(at, by, volumeLabel(name));
      if (placesOfLabel(pastLabel(name)).length > 0) namespace.unmount(`/snap/${name}`, by, pastLabel(name));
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

    const command = volumeLines({
      volumes,
      placesOf,
      isServed: async (name) => namespace.uses(await volumes.server(name)),
      async show(name, by) {
        await mountAtVol(name, await volumes.create(name), by);
      },
      async serve(name, by) {
        if (!volumes.names().includes(name)) throw new NineError("ENOENT", `The home has no volume ${name}`);
        // One that is opened when it is first used has its place from the start.
        if (placesOf(name).length === 0) await mountAtVol(name, await volumes.server(name), by);
      },
      hide: (name, by) => namespace.unmount(`/snap/${name}`, by, pastLabel(name)),
      async changeLocal(name, change) {
        local = changeConfig(home, (text) => localIn(text, name, change(localGlobs(name))))?.local;
        await volumes.renewLocal(name);
      },
      async changeRetention(name, change) {
        const store = await volumes.store(name);
        const own = change(retentionOf({ volumes: ownBounds }, name));
        store.makeRoom();
        ownBounds = changeConfig(home, (text) => retentionIn(text, name, own))?.volumes;
        store.retain(retention(name));
      },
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
      files: {
        volumes: { text: async () => (await status()).map((one) => statusText(one)).join("\n") },
        "volumes.json": { text: async () => jsonText(await status()) },
        "volumes.query": {
          mode: 0o600,
          isListed: false,
          async answer(line, { user }) {
            // The answers name every file that a volume ever had, whatever the policies say of it.
            if (user.standing !== "owner" && user.name !== owned.uid) {
              throw new NineError("EACCES", `Only ${owned.uid} may ask what the volumes hold`);
            }
            return jsonText(await answerQuery(volumes, line));
          },
        },
      },
      commands: { volume: command, snapshot: command },
      usage: VOLUME_USAGE,
      stop: () => volumes.close(),
    };
  },
});

/** How `/ns` names a volume, and the snapshots of one. */
const volumeLabel = (name: string) => `volume:${name}`;
const pastLabel = (name: string) => `snap:${name}`;
