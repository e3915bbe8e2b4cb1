/** Test helpers: replicas and a vault in a temporary folder, without a node or a job's Worker. */
import { O } from "../../../../9p/mod.ts";
import {
  call,
  type Dentry,
  dump,
  file,
  now,
  type Server,
} from "../../../../servers/volume/testing/fixture.ts";
import { volume } from "../../../../servers/volume/mod.ts";
import { newSecret, signingKey } from "../../../../lib/signing/mod.ts";
import { VolumeStore, type VolumeStoreOptions } from "../../../../state/volume/mod.ts";
import { newPaperKey, paperRecipient } from "../../format/mod.ts";
import type { Memory } from "../../head/mod.ts";
import { volumeFacts } from "../../job/mod.ts";
import { folderName, FolderStore, type LockMode, type VaultStore } from "../../store/mod.ts";
import { replicaOf } from "../conversation.ts";
import { restore, type Restored } from "../restore.ts";
import { update } from "../update/update.ts";
import type { UpdateJob } from "../update/update_job.ts";

export const FOLDER: string = folderName("0".repeat(32));

export class World implements AsyncDisposable {
  readonly root = Deno.makeTempDirSync({ prefix: "lux9-vault-" });
  readonly folder = `${this.root}/vault/${FOLDER}`;
  readonly #copies: Copy[] = [];
  paperKey = "";
  /** As in a mesh, if set. */
  members: UpdateJob["members"];
  connect: () => VaultStore = () => new FolderStore(`${this.root}/vault`);
  /** If set, vaults keep the format of 0.2.0. */
  isOnTrial = false;
  nowMs: () => number = Date.now;
  #count = 0;

  /** A new volume, or the replica in that folder. */
  async copy(folder = this.path(), options: VolumeStoreOptions = {}): Promise<Copy> {
    this.paperKey ||= await newPaperKey();
    const copy = new Copy(this, await VolumeStore.open(folder, options));
    this.#copies.push(copy);
    return copy;
  }

  path(): string {
    return `${this.root}/copy-${++this.#count}`;
  }

  async locked<T>(mode: LockMode, act: (store: VaultStore) => Promise<T>): Promise<T> {
    const store = this.connect();
    try {
      await store.lock(FOLDER, mode);
      return await act(store);
    } finally {
      store.close();
    }
  }

  async restore(seen?: Memory["head"], paperKey = this.paperKey): Promise<Restored & { folder: string }> {
    const into = this.path();
    const job = { opener: { paperKey }, into, seen, readsAll: true };
    return { ...await this.locked("read", (store) => restore(job, store)), folder: into };
  }

  /** The paths of all sealed files, heads included. */
  files(folder = this.folder): string[] {
    return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) =>
      isDirectory ? this.files(`${folder}/${name}`) : name === "lock" ? [] : [`${folder}/${name}`]
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const copy of this.#copies) await copy.close();
    await Deno.remove(this.root, { recursive: true });
  }
}

export class Copy {
  name = "node";
  secret = newSecret();
  memory: Memory = { admitted: [] };
  /** The incidents that its updates have reported. */
  readonly notices: string[] = [];
  /** An update that uploads early ends after this. */
  scan: Promise<void> = Promise.resolve();
  readonly server: Server;
  readonly root: Dentry;
  #isOpen = true;

  constructor(readonly world: World, readonly store: VolumeStore) {
    this.server = volume(store);
    this.root = now(this.server.attach("", call));
  }

  get key(): string {
    return signingKey(this.secret).publicKey.toHex();
  }

  async update(more: Partial<UpdateJob> = {}, wrap = (store: VaultStore) => store): Promise<void> {
    const { world, store } = this;
    await store.caughtUp();
    const job: UpdateJob = {
      volume: volumeFacts(store, "data"),
      secrets: [this.secret],
      members: world.members,
      memory: this.memory,
      node: this.name,
      readiness: { isOnTrial: world.isOnTrial, others: [] },
      paper: await paperRecipient(world.paperKey),
      work: `${store.folder}-work`,
      ...more,
    };
    await world.locked("create", (locked) =>
      update(job, {
        store: wrap(locked),
        nowMs: world.nowMs,
        replica: replicaOf(store),
        pass: async (ids) => (await store.pass(ids, new AbortController().signal)).chunks,
        scanEnds: () => this.scan,
        remember: (memory) => Promise.resolve(void (this.memory = memory)),
        notice: (text) => Promise.resolve(void this.notices.push(text)),
      }));
  }

  async write(name: string, data: string | Uint8Array): Promise<void> {
    const { server, root } = this;
    const old = await Promise.try(() => server.walk(root, name, call)).catch(() => undefined);
    const { node, handle } = old
      ? { node: old, handle: await server.open(old, O.WRONLY | O.TRUNC, call) }
      : await server.create(root, name, file, O.WRONLY, call);
    server.hold(node);
    await server.write(
      node,
      handle,
      0,
      typeof data === "string" ? new TextEncoder().encode(data) : data,
      call,
    );
    await server.close(node, handle, call);
    server.drop(node);
  }

  async read(name: string): Promise<Uint8Array> {
    const { server } = this;
    const node = await server.walk(this.root, name, call);
    const into = new Uint8Array(Number((await server.getattr(node, undefined, call)).size));
    const handle = await server.open(node, O.RDONLY, call);
    for (let at = 0; at < into.length;) {
      const got = await server.read(node, handle, at, into.subarray(at), call);
      if (typeof got !== "number" || got === 0) throw new Error(`${name} ends at ${at}`);
      at += got;
    }
    return into;
  }

  async text(name: string): Promise<string> {
    return new TextDecoder().decode(await this.read(name));
  }

  /** All names with their attributes, and the first 100 kB of each file. */
  dump(): string[] {
    return dump(this.server, this.root);
  }

  async kill(): Promise<void> {
    this.#isOpen = false;
    await this.store.state.terminate();
    this.store.abandon();
    this.store.index[Symbol.dispose]();
  }

  async close(): Promise<void> {
    if (this.#isOpen) await this.store.close();
    this.#isOpen = false;
  }
}
