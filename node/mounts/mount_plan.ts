import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { type FileServer, NineError, type RequestContext } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { type MountOptions, namesOf, type Namespace } from "../../namespace/mod.ts";
import { Errno, errnoOf, isPresent, reasonOf } from "../../os/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import {
  type Change,
  type Config,
  isolatedMounts,
  type MountConfig,
  type PartServers,
  refusal,
} from "../config/mod.ts";
import { folderOrigin } from "../policies/origins.ts";
import { withUserFolder } from "../users/mod.ts";
import { entriesOf, type Entry, entryChanges, isBelow } from "./entries.ts";
import type { FileServers } from "./file_servers.ts";
import { ServerMounts } from "./server_mounts.ts";
import type { TopPaths } from "./top_paths.ts";
import { type Absence, AbsentSources, isServerAway, standIn } from "./absent_sources.ts";
import { type Backing, isOfPeer, isPeerAway, PeerAbsent, peerBacking } from "./peer_binds.ts";
import { checkDiskIsMounted, noteServedDisk } from "./served_disks.ts";

/** The source of `/data` unless `lux9.yaml` says so: a volume, or the folder `data` of an older home. */
export type DataSource = { readonly volume: string } | { readonly folder: string };

/** Mounts volumes in the node's namespace, or `into` a draft of it. */
export interface VolumeMounts {
  readonly volumes: {
    names(): readonly string[];
    served(): readonly string[];
    defer(name: string): void;
    undefer(name: string): void;
  };
  /** Where a volume is mounted. */
  placesOf(name: string, into?: Namespace): string[];
  /** Mounts a volume. One that does not open is reported in the log: all else on the node is served. */
  mount(name: string, at: string, more?: Omit<MountOptions, "label">, into?: Namespace): Promise<void>;
  /** Mounts the snapshots of a volume at `/snap/NAME`, unless they are. */
  showPast(name: string, into?: Namespace): Promise<void>;
}

interface Surroundings {
  readonly home: string;
  readonly owned: { readonly uid: string; readonly gid: string };
  readonly call: RequestContext;
  readonly namespace: Namespace;
  readonly servers: FileServers;
  readonly paths: TopPaths;
  readonly declared: { readonly partServers: PartServers };
}

interface Opened {
  readonly server: FileServer<object>;
  readonly options: MountOptions;
  root?: object;
  /** Of a tree in memory, which reads its limit from here. */
  readonly limit?: { bytesMax?: number };
}

const DATA = "data";
/** How long a start waits for the node that a new bind names. */
const NEW_BIND_MS = 15_000;
const NEW_BIND_POLL_MS = 250;

/**
 * The mounts that a configuration asks for. Each configuration is mounted from scratch in a draft of the namespace, and only
 * the paths that differ from the last draft change in the real one. So a change gives the same tree as a fresh start, and
 * leaves the other mounts, their open files and the binds made through `/ctl` alone.
 */
export class MountPlan {
  readonly #node: Surroundings;
  readonly #stored: VolumeMounts;
  /** The mounts of the services that started earlier. */
  readonly #base: Namespace;
  #planned: Namespace;
  /** The entries that were mounted without an error. */
  #running: readonly Entry[] = [];
  /** Where each running bind has found its source. */
  readonly #bound = new Map<string, Backing>();
  #subscribed = new Map<string, string>();
  readonly #opened = new Map<string, Opened>();
  readonly #servers: ServerMounts;
  #serverPlaces: string | undefined;
  /** Why binds of paths inside servers are not mounted. They fail no change, and are tried again when a server starts. */
  waiting: readonly string[] = [];
  readonly #absent: AbsentSources;
  /** True until the first configuration is mounted. The mesh starts only after that. */
  #isStarting = true;

  /** `earlier` has the mounts that were in force when the node last ran. */
  constructor(
    node: Surroundings,
    stored: VolumeMounts,
    filesOf: ServerMounts["running"],
    earlier: readonly MountConfig[],
  ) {
    this.#absent = new AbsentSources(earlier);
    this.#servers = new ServerMounts(node.owned, node.call, filesOf, node.declared.partServers);
    this.#node = node;
    this.#stored = stored;
    this.#base = node.namespace.draft(node.call);
    this.#planned = this.#base.draft(node.call);
  }

  dataPlace({ mounts }: Config): DataSource | undefined {
    if (mounts.some(({ at, order }) => at === "/data" && order === "replace")) return undefined;
    const folder = join(this.#node.home, DATA);
    return isPresent(folder) ? { folder } : { volume: DATA };
  }

  /** Why folders and imports are not mounted yet. */
  get absences(): string[] {
    return this.#absent.all.map(({ reason }) => reason);
  }

  /** Tries the absent sources, and returns whether one is back. The next `apply` mounts it. */
  async probeAbsent(): Promise<boolean> {
    const { call, servers, namespace } = this.#node;
    // A source that fails stays absent, which `absences` reports.
    await Promise.allSettled(this.#absent.all.map(async (absence) => {
      const { mount } = absence.entry;
      if ("bind" in mount) {
        const found = isBelow({ at: mount.bind }, "n")
          ? await peerBacking(namespace, mount.bind, call)
          : await namespace.backingAt(mount.bind, call);
        absence.isBack = found !== undefined;
      }
      if (!("host" in mount || "import" in mount)) return;
      // Another thread looks first, since a network file system may hang.
      const folder = this.#folderOf(mount);
      if (folder) {
        await Deno.stat(folder);
        await checkDiskIsMounted(this.#node.home, folder);
      }
      const { server } = await this.#open(mount);
      await Promise.try(() => server.attach("", call)).finally(() => servers.close(server));
      absence.isBack = true;
    }));
    return this.#absent.all.some(({ isBack }) => isBack);
  }

  /**
   * Call it when the mesh has started. A new bind from another node could not be tried before. Without `skipAway` it is refused
   * now, as `apply` would refuse it, unless that node shows the path soon.
   */
  async checkNewBinds(config: Config): Promise<void> {
    const isUnproven = ({ entry, isBack }: Absence) =>
      !isBack && !entry.mount.skipAway && !this.#absent.mayWait(entry);
    for (const dueMs = performance.now() + NEW_BIND_MS; this.#absent.all.some(isUnproven);) {
      if (performance.now() > dueMs) {
        const { mount, id } = this.#absent.all.find(isUnproven)!.entry;
        const i = entriesOf(config.mounts).findIndex((entry) => entry.id === id);
        const reason = `No node has shown ${this.#sourceOf(mount)} within ${NEW_BIND_MS / 1000} s: ` +
          "check the path, or add skipAway: true to start without it";
        throw refusal(config, ["mounts", i], new NineError("ENOENT", reason), `the mount at ${mount.at}`);
      }
      await pause(NEW_BIND_POLL_MS);
      await this.probeAbsent();
    }
  }

  isCurrent(config: Config, isEdit = false): boolean {
    if (this.#absent.all.some(({ isBack }) => isBack)) return false;
    if (JSON.stringify([...subscribedPlaces(config)]) !== JSON.stringify([...this.#subscribed])) return false;
    if (this.#servers.places(config) !== this.#serverPlaces) return false;
    const changes = entryChanges(this.#running, entriesOf(config.mounts));
    return changes.size + this.#missing(config).length === 0 && (isEdit || this.#unmounted().length === 0);
  }

  /** Tries the mounts in a draft, without creating a volume. */
  async verify(next: Config, isEdit = false): Promise<Change[]> {
    if (this.isCurrent(next, isEdit)) return [];
    const changes = entryChanges(this.#running, entriesOf(next.mounts));
    const returned = this.#absent.all.filter(({ isBack }) => isBack).map(({ entry }) => entry);
    for (const { id, text } of [...this.#unmounted(), ...returned]) {
      if (!changes.has(id)) changes.set(id, { key: "mounts", action: "add", text: `mount ${text} again` });
    }
    const { draft, failures } = await this.#draft(next, true);
    for (const { id, text } of this.#running) {
      const { server, limit } = this.#opened.get(id) ?? {};
      if (!limit || draft.uses(server!)) continue;
      const change = changes.get(id) ?? { key: "mounts", action: "remove", text: `cover ${text}` };
      changes.set(id, { ...change, irreversible: "its files are lost" });
    }
    draft.clear();
    await this.#closeUnused();
    if (failures.length > 0) throw failures[0];
    const mounted = next.mounts.flatMap((mount) => "volume" in mount ? [mount.volume] : []);
    return [
      ...this.#missing(next, mounted).map((name): Change => ({
        key: "volumes",
        action: "add",
        text: `create the volume ${name}`,
      })),
      ...changes.values(),
    ];
  }

  /** Mounts all that it can, and then throws the first failure. */
  async apply(config: Config): Promise<void> {
    // /x shows the real tree, so a bind from there finds the new mounts only in a second round.
    if (config.mounts.some(isComputed)) await this.#merge(config);
    const failures = await this.#merge(config);
    this.#isStarting = false;
    if (failures.length > 0) throw failures[0];
  }

  async #merge(config: Config): Promise<unknown[]> {
    const { namespace, call, paths } = this.#node;
    for (const [name, { openTo }] of Object.entries(config.servers ?? {})) {
      paths.closedServers[openTo?.includes("translators") ? "delete" : "add"](this.#servers.filesOf(name));
    }
    const parts = this.#servers.parts(config);
    for (const name of parts.keys()) paths.closedServers.add(this.#servers.filesOf(name));
    const { draft, mounted, failures, waiting } = await this.#draft(config, false);
    // Services that started later have added theirs since the last draft.
    await this.#mountDefaults(this.#planned);
    // So has the mesh, when a first copy arrived.
    for (const [name, at] of this.#subscribed) {
      const [isMounted, isPlanned] = [namespace, this.#planned].map((tree) =>
        this.#stored.placesOf(name, tree).includes(at)
      );
      if (isMounted && !isPlanned) await this.#stored.mount(name, at, {}, this.#planned);
    }
    this.#subscribed = subscribedPlaces(config);
    for (const path of new Set(this.#unmounted().map(({ mount }) => pathOf(mount)))) {
      this.#planned.unmount(path, call);
    }
    await this.#mountDefaults(draft);
    await this.#servers.mountSrv(draft, config);
    this.#serverPlaces = this.#servers.places(config);
    this.waiting = waiting;
    // A folder that is mounted at / may have such a name, as `dev`. It is the user's while the part is off.
    const found: string[] = [];
    for (const [name, { isPart, givesWay }] of paths.declared) {
      if (!isPart && !givesWay || [...parts.values()].some(({ part }) => isBelow({ at: part }, name))) {
        continue;
      }
      if (await draft.walkPath(`/${name}`, call).then(() => true, () => false)) found.push(name);
    }
    namespace.merge(this.#planned, draft, call);
    this.#planned.clear();
    this.#planned = draft;
    this.#running = mounted;
    for (const id of this.#bound.keys()) if (!mounted.some((one) => one.id === id)) this.#bound.delete(id);
    for (const { entry } of this.#absent.all) {
      if (!mounted.some(({ id }) => id === entry.id)) this.#absent.forget(entry);
    }
    const isTaken = (name: string) =>
      name === "srv"
        ? !draft.uses(this.#servers.srv)
        : paths.defaults.has(name)
        ? !draft.uses(paths.defaults.get(name)!)
        : isMountedBelow(config, name) || found.includes(name);
    paths.setTaken(
      [...paths.declared].flatMap(([name, { isReserved }]) => !isReserved && isTaken(name) ? [name] : []),
    );
    await this.#closeUnused();
    return failures;
  }

  async #draft(config: Config, isTrial: boolean) {
    const { call, paths, home } = this.#node;
    const stored = this.#stored;
    const { volumes } = stored;
    const draft = this.#base.draft(call);
    const mount = (id: string, one: MountConfig) => this.#mount(draft, id, one, isTrial);
    const mountVolume = (volume: string, at: string) =>
      mount("", { at, order: "replace", volume, place: home });
    // A default that is mounted already can be bound, and still yields its name.
    for (const [name, server] of paths.defaults) {
      if (draft.uses(server) && isMountedBelow(config, name)) {
        draft.unmount(`/${name}`, call);
      }
    }
    await this.#closeUnused();

    const data = this.dataPlace(config);
    if (data && "volume" in data) {
      // Deferring the volume lets an unused node start sooner and take less memory.
      if (!isTrial && !volumes.served().includes(DATA)) volumes.defer(DATA);
      await mountVolume(DATA, "/data");
      if (volumes.served().includes(DATA)) await stored.showPast(DATA, draft);
    } else {
      if (!isTrial && !volumes.names().includes(DATA)) volumes.undefer(DATA);
      if (data) await mount(DATA, { at: "/data", order: "replace", host: data.folder, place: home });
    }
    const subscribed = subscribedPlaces(config);
    for (const name of [...volumes.names(), ...this.#missing(config)].sort()) {
      if (config.mounts.some((one) => "volume" in one && one.volume === name)) continue;
      const at = subscribed.get(name);
      const places = stored.placesOf(name, draft);
      if (at ? !places.includes(at) : places.length === 0) await mountVolume(name, at ?? `/vol/${name}`);
    }

    await this.#servers.mountAll(draft, config);
    const isolated = isolatedMounts(config);
    const waiting: string[] = [];
    const mounted: Entry[] = [];
    const failures: unknown[] = [];
    for (const [i, entry] of entriesOf(config.mounts).entries()) {
      try {
        if (isTrial && this.#servers.isBoundBy(entry.mount, config)) continue;
        if ("bind" in entry.mount && isBelow({ at: entry.mount.bind }, "srv")) {
          await this.#servers.mountSrv(draft, config);
        }
        const server = isolated.get(entry.mount);
        if (server) await this.#mountIsolated(draft, server, entry.mount);
        else await this.#mountOrStandIn(draft, entry, isTrial);
        mounted.push(entry);
      } catch (thrown) {
        if (isTrial && isComputed(entry.mount)) continue;
        const failure = refusal(config, ["mounts", i], thrown, `the mount at ${entry.mount.at}`);
        if (this.#servers.isBoundBy(entry.mount, config)) waiting.push(reasonOf(failure));
        else failures.push(failure);
      }
    }
    for (const name of isTrial ? [] : volumes.served()) await stored.showPast(name, draft);
    return { draft, mounted, failures, waiting };
  }

  async #mountOrStandIn(draft: Namespace, entry: Entry, isTrial: boolean): Promise<void> {
    const { at, order, create, skipAway } = entry.mount;
    let reason = this.#absent.reasonFor(entry);
    if (reason === undefined) {
      try {
        const folder = this.#running.some(({ id }) => id === entry.id) && !this.#absent.mayWait(entry)
          ? undefined
          : this.#folderOf(entry.mount);
        if (folder && this.#absent.mayWait(entry)) await checkDiskIsMounted(this.#node.home, folder);
        await this.#mount(draft, entry.id, entry.mount, isTrial);
        if (folder && !isTrial) await noteServedDisk(this.#node.home, folder);
        if (!isTrial) this.#absent.forget(entry);
        return;
      } catch (thrown) {
        reason = `${at} will be mounted when its source is back: ${reasonOf(thrown)}`;
        if (!this.#absent.accepts(entry, thrown, reason)) {
          if (!await this.#mayBeAway(entry.mount, thrown)) throw thrown;
          if (!isTrial) this.#absent.add(entry, reason);
        }
      }
    }
    const { owned, call } = this.#node;
    const isExportable = "host" in entry.mount;
    await draft.mount(standIn(() => reason, owned), at, call, {
      order,
      create,
      skipAway,
      // The errors of a union name its members.
      label: order !== "replace" || skipAway ? this.#sourceOf(entry.mount) : "absent",
      isExportable,
    });
  }

  /**
   * Whether a new entry has failed only because its source is away, and may wait for it. That takes `skipAway`, except for a bind
   * from a known node at the start, which `checkNewBinds` judges once that node can be asked.
   */
  async #mayBeAway(mount: MountConfig, thrown: unknown): Promise<boolean> {
    const mayWait = mount.skipAway || this.#isStarting && thrown instanceof PeerAbsent;
    // A stand-in at / would hide the whole tree.
    if (!mayWait || pathOf(mount) === "/") return false;
    if ("import" in mount) return isServerAway(withUserFolder(mount.import), thrown);
    if ("host" in mount) return errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ENOTCONN;
    if (!("bind" in mount)) return false;
    return thrown instanceof PeerAbsent
      ? await isPeerAway(this.#node, mount.bind)
      : errnoOf(thrown) === Errno.ENOTCONN;
  }

  /** The label that an entry which can be absent has once it is mounted. */
  #sourceOf(mount: MountConfig): string {
    if ("bind" in mount) return mount.bind;
    return "import" in mount ? mount.import : this.#folderOf(mount)!;
  }

  #folderOf(mount: MountConfig): string | undefined {
    return "host" in mount ? resolve(this.#node.home, withUserFolder(mount.host)) : undefined;
  }

  async #mountIsolated(draft: Namespace, server: string, mount: MountConfig): Promise<void> {
    const { at, order, create, skipAway } = mount;
    const folder = this.#folderOf(mount);
    const options = { order, create, skipAway, label: folder ?? "mem", isExportable: true };
    if (folder) await this.#node.servers.ownMounts.check(folder);
    const origin = folder && existsSync(folder) ? folderOrigin(folder) : undefined;
    const aclIds = folder ? this.#node.servers.users.principals : undefined;
    await draft.mount(this.#servers.filesOf(server), at, this.#node.call, { ...options, origin, aclIds });
  }

  async #mount(draft: Namespace, id: string, mount: MountConfig, isTrial: boolean): Promise<void> {
    const { call, owned } = this.#node;
    const { at, order, create, skipAway } = mount;
    if ("bind" in mount) {
      const options = { order, create, skipAway, label: mount.bind };
      const found = await draft.bind(await this.#bindSource(draft, id, mount.bind), at, call, options);
      if (!isTrial) this.#bound.set(id, found);
      return;
    }
    if ("volume" in mount) {
      return isTrial && !this.#exists(mount.volume)
        ? await draft.mount(mem(owned) as FileServer<object>, at, call, {
          order,
          create,
          skipAway,
          label: "new",
        })
        : await this.#stored.mount(mount.volume, at, { order, create, skipAway }, draft);
    }
    const opened = this.#opened.get(id) ?? await this.#open(mount);
    this.#opened.set(id, opened);
    if ("mem" in mount && !isTrial) opened.limit!.bytesMax = mount.mem.bytesMax;
    const root = opened.root ??= await opened.server.attach("", call);
    await draft.mount(opened.server, at, call, { ...opened.options, order, create, skipAway, root });
  }

  /** The file that a bind shows. A server that is away must neither lose its binds nor block other changes. */
  async #bindSource(draft: Namespace, id: string, path: string): Promise<Backing | string> {
    const { namespace, call } = this.#node;
    const last = this.#bound.get(id);
    try {
      return await draft.backingAt(path, call) ?? path;
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOTCONN && last && draft.uses(last.mount.server)) return last;
      if (errnoOf(thrown) !== Errno.ENOENT || !isBelow({ at: path }, "n")) throw thrown;
      // The mesh mounts other nodes' trees itself, so no draft has them.
      const found = await peerBacking(namespace, path, call);
      if (found) return found;
      if (last && isOfPeer(last) && namespace.uses(last.mount.server)) return last;
      throw new PeerAbsent(
        "ENOENT",
        `${reasonOf(thrown)}, and no member of the mesh that is online shows ${path}`,
      );
    }
  }

  async #open(mount: Exclude<MountConfig, { bind: string } | { volume: string }>): Promise<Opened> {
    const { home, owned, servers } = this.#node;
    if ("host" in mount) {
      const folder = resolve(home, withUserFolder(mount.host));
      await servers.ownMounts.check(folder);
      const server = servers.host(folder, home);
      const { watch } = server;
      const origin = folderOrigin(folder);
      const aclIds = servers.users.principals;
      return { server, options: { label: folder, isExportable: true, origin, watch, aclIds } };
    }
    if ("mem" in mount) {
      const limit = { ...owned, ...mount.mem };
      const options = { label: "mem", isExportable: true, isExclusive: true };
      return { server: mem(limit) as FileServer<object>, options, limit };
    }
    const server = await servers.remote(withUserFolder(mount.import), mount.aname);
    return { server, options: { label: mount.import, isForeign: true } };
  }

  async #mountDefaults(draft: Namespace): Promise<void> {
    const { paths, call } = this.#node;
    for (const [name, server] of paths.defaults) await mountDefault(draft, name, server, call);
  }

  async #closeUnused(): Promise<void> {
    const { namespace, servers } = this.#node;
    for (const [id, { server }] of this.#opened) {
      if (namespace.uses(server)) continue;
      this.#opened.delete(id);
      await servers.close(server);
    }
  }

  /** The entries at the paths where `/ctl` has taken a mount away. */
  #unmounted(): Entry[] {
    const present = new Map(this.#node.namespace.mounts().map(({ path, members }) => [path, members]));
    const paths = this.#planned.mounts().flatMap(({ path, members }) =>
      members.every(({ label }) => present.get(path)?.some((one) => one.label === label)) ? [] : [path]
    );
    return this.#running.filter(({ mount }) => paths.includes(pathOf(mount)));
  }

  #exists(volume: string): boolean {
    const { volumes } = this.#stored;
    return volumes.served().includes(volume) || volumes.names().includes(volume);
  }

  /** The volumes that the configuration declares, or that are among `more`, and that the home lacks. */
  #missing({ volumes = [] }: Config, more: readonly string[] = []): string[] {
    return [...new Set([...volumes.map(({ volume }) => volume), ...more])].filter((name) =>
      !this.#exists(name)
    );
  }
}

/** Mounts a service's server at `/NAME` and returns true, unless something has that name. */
export async function mountDefault(
  namespace: Namespace,
  name: string,
  server: FileServer<object>,
  call: RequestContext,
): Promise<boolean> {
  if (await namespace.walkPath(`/${name}`, call).then(() => true, () => false)) return false;
  await namespace.mount(server, `/${name}`, call, { label: name });
  return true;
}

/** Whether the configuration has a mount or a server at `/NAME` or below it. */
function isMountedBelow({ mounts, servers = {} }: Config, name: string): boolean {
  return [...mounts, ...Object.values(servers)].some(({ at }) => at !== undefined && isBelow({ at }, name));
}

function pathOf({ at }: MountConfig): string {
  return `/${namesOf(at).join("/")}`;
}

function isComputed(mount: MountConfig): boolean {
  return "bind" in mount && mount.bind.startsWith("/x/");
}

/** The mount points that `subscriptions` gives, by the volume's local name. They count once the volume exists. */
function subscribedPlaces({ subscriptions = [] }: Config): Map<string, string> {
  return new Map(subscriptions.flatMap(({ volume, as = volume, at }) => at ? [[as, at]] : []));
}
