import { type FileServer, plainAttr, Principals, S } from "../../9p/mod.ts";
import { Subscribers } from "../../os/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Authorship, Usage } from "../../servers/volume/mod.ts";
import type { Span } from "../../state/store/mod.ts";
import type { VolumeStore, VolumeStoreOptions } from "../../state/volume/mod.ts";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { diskFull, roomAt } from "../../state/disk/mod.ts";
import type { RetentionConfig } from "../../node/config/mod.ts";
import type { Annexes, LocalRule } from "./annexes/mod.ts";
import { within } from "../../lib/async/pause.ts";
import type { SyncedFolder } from "../../state/volume/for_worker.ts";
import { openedOnDemand } from "../../node/service/opened_on_demand.ts";
import {
  checkVolumeName,
  keyFileOf,
  removeCloning,
  removeVolume,
  volumeFolder,
  volumesIn,
} from "../../node/home/mod.ts";
import { loadVolumeState } from "./settings.ts";
import { permits } from "../../namespace/mod.ts";

type Server = FileServer<object>;

const loadAnnexes = (): Promise<typeof import("./annexes/mod.ts")> =>
  import(import.meta.resolve("./annexes/mod.ts"));

export interface VolumesOptions {
  readonly home: string;
  /** The owner of a new volume's root directory. */
  readonly owned: { readonly uid: string; readonly gid: string };
  /** The bounds of a volume's history; as the store has them where none is given. */
  readonly retention?: (volume: string) => RetentionConfig;
  /** How long silent copies are waited for, and which files merge as text; the store's defaults if not given. */
  readonly settings?: () => Pick<VolumeStoreOptions, "copies" | "merge">;
  /** Globs of the folders of a volume that stay on this node; none if not given. */
  readonly localGlobs?: (volume: string) => readonly string[];
  /** The machine's users, who own the files in those folders. */
  readonly principals?: Principals;
  /** Whether closing a file makes what was written durable. */
  readonly isDurableAtClunk?: (volume: string) => boolean;
  readonly onError: (volume: string, message: string) => void;
  readonly onConflict?: (volume: string, what: "conflict" | "resolved", path: string, of: string) => void;
  /** Called when other copies changed something in a volume, as `VolumeStoreOptions` has it. */
  readonly onReceived?: (
    volume: string,
    store: VolumeStore,
    span: Span & { readonly isLocal?: true },
  ) => void;
  /** Why other copies' changes must not be merged into a volume now. */
  readonly mergeRefusal?: (volume: string) => string | undefined;
  /** Called when an idle volume's Worker has exited. */
  readonly onRested?: () => void;
  /** Idle time in milliseconds before the Worker exits; the store's default if not given. */
  readonly restMs?: number;
}

/** How long a volume's status waits for the index to catch up with the log, ms. */
const LAG_MS = 2000;

/**
 * The qid.paths of the roots of a volume and of its snapshots. Copied from servers/volume, which costs memory
 * and is loaded only with the first volume.
 */
const ROOT_PATH = 0x10_0000_0000_0001;
const PAST_PATH = 1;

interface Served {
  readonly server: Server;
  /** The volume's snapshots. */
  readonly past: Server;
}

interface Open extends Served {
  readonly store: VolumeStore;
  readonly usage: Usage;
  readonly local: { readonly annexes: Annexes; rule: LocalRule | undefined };
}

/** The volumes of a home, in its folder `volumes`. Each is opened once, when it is first asked for or, if deferred, used. */
export class Volumes {
  /** A volume is about to be removed or renamed: nobody may use its store after that. */
  readonly leaving = new Subscribers<[name: string]>();
  /** A path was purged from a volume: other copies of its contents in the home must go too. The purge waits for the listeners. */
  readonly purged = new Subscribers();
  /** A volume has opened. It is served when the listeners have finished. */
  readonly opening = new Subscribers<[name: string, usage: Usage]>();
  /** Filled in by the service `folders`, which starts later. See `VolumeStoreOptions`. */
  findFolders: ((volume: string) => Promise<readonly SyncedFolder[]>) | undefined;
  /** Filled in by the service `vaults`, which starts later. See `VolumeStoreOptions`. */
  vaults: {
    fetch(volume: string, attempt: () => Promise<boolean>): Promise<boolean>;
    evict(volume: string): Promise<void>;
    backedUpRecords(volume: string, incarnation: string): readonly number[];
    /** Passes the deletion of a volume through the guard for the last copy. */
    guardRemoval(volume: string): Promise<void>;
  } | undefined;
  readonly #open = new Map<string, Promise<Open>>();
  /** The volumes that are opened at their first use. */
  readonly #deferred = new Map<string, Served>();
  readonly #presentPaths = new Map<string, (node: object) => (readonly string[])[]>();
  /** The volumes that have finished opening. */
  readonly #stores = new Map<string, VolumeStore>();
  #authorshipOf: ((store: VolumeStore, node: object) => Authorship | undefined) | undefined;
  #isClosed = false;

  constructor(readonly options: VolumesOptions) {}

  get folder(): string {
    return join(this.options.home, "volumes");
  }

  /** The volumes that exist on disk. */
  names(): string[] {
    return volumesIn(this.options.home);
  }

  /** The server of a volume, which is made where there is none. */
  async server(name: string): Promise<Server> {
    return this.#deferred.get(name)?.server ?? (await this.#opened(name)).server;
  }

  /** The volume as it was, a directory for each snapshot. */
  async past(name: string): Promise<Server> {
    return this.#deferred.get(name)?.past ?? (await this.#opened(name)).past;
  }

  /** Where a file of `past` is in the volume today, each path as its names. */
  presentPaths(name: string, node: object): (readonly string[])[] {
    return this.#presentPaths.get(name)?.(node) ?? [];
  }

  /** Whether an open volume takes changes from other replicas. */
  isShared(name: string): boolean {
    return this.#stores.get(name)?.isShared ?? false;
  }

  /** Whether this node wrote the present version of a file of an open volume. */
  authorshipOf(name: string, node: object): Authorship | undefined {
    const store = this.#stores.get(name);
    return store && this.#authorshipOf!(store, node);
  }

  /** Serves a volume without opening it. Its first use opens it, and creates it if needed. */
  defer(name: string): void {
    const { uid, gid } = this.options.owned;
    const startedSec = Math.floor(Date.now() / 1000);
    const opened = async () => {
      try {
        return await this.#opened(name);
      } catch (thrown) {
        this.options.onError(name, `The volume cannot be opened: ${reasonOf(thrown)}`);
        throw thrown;
      }
    };
    this.#deferred.set(name, {
      server: openedOnDemand(async () => (await opened()).server, {
        path: ROOT_PATH,
        attr: (qid) =>
          this.names().includes(name) ? undefined : plainAttr(qid, S.IFDIR | 0o755, uid, gid, startedSec),
      }),
      past: openedOnDemand(async () => (await opened()).past, {
        path: PAST_PATH,
        isReadOnly: true,
        attr: (qid) => plainAttr(qid, S.IFDIR | 0o555, uid, gid, startedSec),
      }),
    });
  }

  /** The store of a volume that is served; ENOENT where there is none. */
  async store(name: string): Promise<VolumeStore> {
    if (!this.#open.has(name) && !this.#deferred.has(name)) {
      throw new NineError("ENOENT", `The node has no volume ${JSON.stringify(name)}`);
    }
    return (await this.#opened(name)).store;
  }

  /** The usage counter of a served volume; ENOENT if there is none. */
  async usage(name: string): Promise<Usage> {
    await this.store(name);
    return (await this.#opened(name)).usage;
  }

  /** Whether an open volume has local folders, whose files are on this node only. */
  async hasLocalFiles(name: string): Promise<boolean> {
    const open = await this.#open.get(name)?.catch(() => undefined);
    return open?.local.annexes.isEmpty === false;
  }

  /** Reads the options of a volume again, if it is open. */
  async renew(name: string): Promise<void> {
    const open = await this.#open.get(name)?.catch(() => undefined);
    if (open === undefined) return;
    open.store.retain(this.options.retention?.(name) ?? {});
    open.store.configure(this.options.settings?.() ?? {});
    open.local.rule = await this.#localRule(name);
  }

  /** Whether an open volume refuses new data for lack of room. */
  get isAnyFull(): boolean {
    return this.#stores.values().some(({ isFull }) => isFull);
  }

  /** Whether nobody has ever made a file in it. */
  async isUnused(name: string): Promise<boolean> {
    const store = await this.store(name);
    await store.caughtUp();
    return store.index.lastEid() === 0 && (await this.#opened(name)).local.annexes.isEmpty;
  }

  /** EEXIST where it is there, ENOSPC on a full disk. */
  async create(name: string): Promise<Server> {
    if (this.names().includes(name) || this.served().includes(name)) {
      throw new NineError("EEXIST", `The volume ${name} already exists`);
    }
    const { home } = this.options;
    const isFull = () => roomAt(existsSync(this.folder) ? this.folder : home).free === 0;
    // Its database and ballast would take the reserve of the others.
    if (isFull()) throw diskFull("the node's data directory");
    try {
      return await this.server(name);
    } catch (thrown) {
      // Half a volume would take the name, and could be neither used nor removed.
      if (isFull() && !this.#stores.has(name)) await removeVolume(home, name).catch(() => {});
      throw thrown;
    }
  }

  /** Removes an open volume with its history, or an incomplete clone. `hide` unmounts its snapshots. */
  async remove(name: string, hide: () => void): Promise<void> {
    if (!this.served().includes(name) && await removeCloning(this.options.home, name)) return;
    await this.vaults?.guardRemoval(name);
    await this.#close(name, hide);
    await removeVolume(this.options.home, name);
  }

  /** Gives a volume that is open, and mounted nowhere, another name. EEXIST where that is taken. */
  async rename(name: string, to: string): Promise<void> {
    checkVolumeName(to);
    if (this.names().includes(to)) throw new NineError("EEXIST", `The volume ${to} already exists`);
    await this.#close(name);
    Deno.renameSync(volumeFolder(this.options.home, name), volumeFolder(this.options.home, to));
  }

  /** Stops serving a deferred volume that was never used. */
  undefer(name: string): void {
    if (!this.#open.has(name)) this.#deferred.delete(name);
  }

  /** The volumes that the node serves, open or deferred. */
  served(): string[] {
    return [...new Set([...this.#open.keys(), ...this.#deferred.keys()])].sort();
  }

  /** The volumes whose cache has trouble, or makes writers wait. */
  withCacheError(): string[] {
    return [...this.#stores].flatMap(([name, { cache }]) => {
      const status = cache.status();
      return status?.trouble || status?.areWritersWaiting ? [name] : [];
    });
  }

  /** The volumes that are open. */
  opened(): string[] {
    return [...this.#open.keys()].sort();
  }

  /** The status of each volume that is served. */
  async status(): Promise<Record<string, unknown>[]> {
    // A volume that does not open is left out.
    await Promise.allSettled([...this.#deferred.keys()].map((name) => this.#opened(name)));
    const all = await Promise.all(
      [...this.#open].map(async ([name, open]) => {
        const { store, local } = await open;
        const lag = store.lag();
        if (lag) await within(LAG_MS, lag);
        const globs = this.options.localGlobs?.(name) ?? [];
        const localOrphans = local.annexes.orphans();
        return {
          name,
          ...store.status(),
          ...globs.length > 0 && { local: globs },
          ...localOrphans.length > 0 && { localOrphans },
        };
      }),
    );
    return all.sort((a, b) => a.name < b.name ? -1 : 1);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const open of await Promise.allSettled(this.#open.values())) {
      if (open.status === "fulfilled") await close(open.value);
    }
    this.#open.clear();
  }

  async #close(name: string, hide?: () => void): Promise<void> {
    await this.store(name);
    const open = await this.#opened(name);
    this.leaving.emit(name);
    this.#presentPaths.delete(name);
    this.#stores.delete(name);
    this.#open.delete(name);
    this.#deferred.delete(name);
    hide?.();
    await close(open);
  }

  async #localRule(name: string): Promise<LocalRule | undefined> {
    const { localRule } = await loadAnnexes();
    return await localRule(this.options.localGlobs?.(name) ?? []);
  }

  #opened(name: string): Promise<Open> {
    let open = this.#open.get(name);
    if (open === undefined && this.#isClosed) {
      return Promise.reject(new NineError("EBADF", `The volume ${name} is closed: the node is stopping`));
    }
    if (open === undefined) {
      open = this.#start(name);
      this.#open.set(name, open);
      // The caller gets the error, so others that wait for `#open` may ignore it. The next use tries again.
      open.catch(() => this.#open.delete(name));
    }
    return open;
  }

  async #start(name: string): Promise<Open> {
    const { owned, retention, settings, onError, onRested, restMs, isDurableAtClunk } = this.options;
    // Loaded late, which saves a node without volumes some 15 MB.
    const { VolumeStore } = await loadVolumeState();
    const { authorshipOf, presentPaths, snapshots, Usage, volume, withDifferences, withPresentRights }:
      typeof import("../../servers/volume/mod.ts") = await import(
        import.meta.resolve("../../servers/volume/mod.ts")
      );
    const { Annexes, withAnnexes } = await loadAnnexes();
    const rule = await this.#localRule(name);
    const store: VolumeStore = await VolumeStore.open(volumeFolder(this.options.home, name), {
      owned,
      retention: retention?.(name),
      ...settings?.(),
      keyFile: keyFileOf(this.options.home),
      onConflict: (what, path, of) => this.options.onConflict?.(name, what, path, of),
      onReceived: (span) => this.options.onReceived?.(name, store, span),
      onTrouble: (message) => onError(name, message),
      mergeRefusal: () => this.options.mergeRefusal?.(name),
      fromVaults: async (attempt) => await this.vaults?.fetch(name, attempt) ?? false,
      backedUpRecords: (incarnation) => this.vaults?.backedUpRecords(name, incarnation) ?? [],
      findFolders: () => this.findFolders?.(name),
      onCacheDue: async () => await this.vaults?.evict(name),
      onRested,
      restMs,
    });
    const usage = new Usage();
    const shared = volume(store, {
      name,
      usage,
      get durable() {
        return isDurableAtClunk?.(name) ? "clunk" : undefined;
      },
    });
    const { principals = new Principals() } = this.options;
    const annexes = await Annexes.open(store, shared, principals).catch(async (thrown) => {
      await store.close();
      throw thrown;
    });
    const local = { annexes, rule };
    this.#presentPaths.set(name, presentPaths(store));
    this.#authorshipOf = authorshipOf;
    this.#stores.set(name, store);
    await this.opening.emitAndWait(name, usage);
    return {
      store,
      usage,
      local,
      server: withAnnexes(annexes, () => local.rule) as unknown as Server,
      past: withDifferences(
        withPresentRights(snapshots(store, owned), store, permits),
        store,
        owned,
      ) as unknown as Server,
    };
  }
}

async function close({ store, local, usage }: Open): Promise<void> {
  usage.stop();
  local.annexes[Symbol.dispose]();
  await store.close();
}
