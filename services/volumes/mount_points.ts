import { Errno, errnoName, errnoOf, NineError, reasonOf, type RequestContext } from "../../9p/mod.ts";
import type { MountOptions, Namespace, Origin } from "../../namespace/mod.ts";
import { volumeOrigin, volumeStore } from "../../node/policies/origins.ts";
import type { Volumes } from "./volumes.ts";
import type { Server } from "../../node/service/declaration.ts";

export interface MountPointsOptions {
  readonly volumes: Volumes;
  readonly namespace: Namespace;
  /** The node's own call, for mounts that no client has asked for. */
  readonly call: RequestContext;
  onError(volume: string, code: string, reason: string): void;
}

/**
 * Mounts and unmounts volumes and their snapshots. It keeps no list: it finds a volume's mount points by
 * their label in the namespace. `VolumeService` describes the methods that other services call.
 */
export class MountPoints {
  readonly #options: MountPointsOptions;

  constructor(options: MountPointsOptions) {
    this.#options = options;
  }

  placesOf(name: string, into: Namespace = this.#options.namespace): string[] {
    return placesOfLabel(volumeLabel(name), into);
  }

  async mount(
    name: string,
    at: string,
    more: Omit<MountOptions, "label"> = {},
    into: Namespace = this.#options.namespace,
  ): Promise<void> {
    const { namespace, volumes, call, onError } = this.#options;
    // A command that has edited lux9.yaml finds the volume mounted by that.
    if (into === namespace && this.placesOf(name).includes(at)) return;
    let server: Server;
    try {
      server = await volumes.server(name);
    } catch (thrown) {
      onError(name, errnoName(errnoOf(thrown)), `The volume cannot be opened: ${reasonOf(thrown)}`);
      if (errnoOf(thrown) !== Errno.ENOSPC) return;
      // It opens at its first use after the disk has room again.
      volumes.defer(name);
      server = await volumes.server(name);
    }
    await into.mount(server, at, call, { ...more, ...mountOptions(name) });
  }

  async showPast(name: string, into: Namespace = this.#options.namespace): Promise<void> {
    const { volumes, call } = this.#options;
    if (placesOfLabel(pastLabel(name), into).length > 0) return;
    const origin: Origin = {
      kind: "snapshots",
      store: volumeStore(name),
      present: (file) => volumes.presentPaths(name, file),
    };
    const past = { label: pastLabel(name), isExportable: true, origin };
    await into.mount(await volumes.past(name), `/snap/${name}`, call, past);
  }

  /** Unmounts the snapshots of a volume. */
  hidePast(name: string, by: RequestContext): void {
    this.#options.namespace.unmount(`/snap/${name}`, by, pastLabel(name));
  }

  /** Makes a volume, and mounts it under /vol. */
  async create(name: string, by: RequestContext): Promise<void> {
    await this.#mountAtVol(name, await this.#options.volumes.create(name), by);
  }

  /** Mounts an existing volume under /vol, unless it is mounted somewhere. */
  async serve(name: string, by: RequestContext): Promise<void> {
    const { volumes } = this.#options;
    if (!volumes.names().includes(name)) {
      throw new NineError("ENOENT", `The data directory has no volume ${name}`);
    }
    // A deferred volume is mounted from the start.
    if (this.placesOf(name).length === 0) await this.#mountAtVol(name, await volumes.server(name), by);
  }

  async #mountAtVol(name: string, server: Server, by: RequestContext): Promise<void> {
    await this.#options.namespace.mount(server, `/vol/${name}`, by, mountOptions(name));
    await this.showPast(name);
  }

  async drop(name: string, by: RequestContext): Promise<void> {
    this.#unmount(name, by);
    await this.#options.volumes.remove(name, () => {});
  }

  async makeRoom(name: string, to: string | undefined, by: RequestContext): Promise<string[]> {
    const { volumes } = this.#options;
    const places = this.placesOf(name);
    if (!volumes.names().includes(name)) {
      this.#unmount(name, by);
      volumes.undefer(name);
      return places;
    }
    if (await volumes.isUnused(name)) {
      await this.drop(name, by);
      return places;
    }
    if (to === undefined) {
      throw new NineError(
        "EEXIST",
        `This node has another volume ${name}: merge its files into the shared one with --merge, or choose a name with --as`,
      );
    }
    this.#unmount(name, by);
    await volumes.rename(name, to);
    await this.#mountAtVol(to, await volumes.server(to), by);
    return places;
  }

  #unmount(name: string, by: RequestContext): void {
    const { namespace } = this.#options;
    for (const at of this.placesOf(name)) namespace.unmount(at, by, volumeLabel(name));
    if (placesOfLabel(pastLabel(name), namespace).length > 0) {
      this.hidePast(name, by);
    }
  }
}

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
