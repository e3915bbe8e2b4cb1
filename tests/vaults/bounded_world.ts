/** Bounded replicas around one bucket in memory, with kills at chosen steps. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { chooseContents } from "../../mesh/replication/anti_entropy/mod.ts";
import { call } from "../../servers/volume/testing/fixture.ts";
import { BucketStore } from "../../services/vaults/bucket/mod.ts";
import { type Copy, FOLDER, World } from "../../services/vaults/exchange/testing/vaults.ts";
import { replicaOf } from "../../services/vaults/exchange/conversation.ts";
import { serveReads, type UpdateJob } from "../../services/vaults/exchange/mod.ts";
import { incarnationOf } from "../../services/vaults/job/mod.ts";
import { decodeDescriptor } from "../../state/chunks/mod.ts";
import { ROOT_INO } from "../../state/store/mod.ts";
import { MemoryS3 } from "./memory_s3.ts";

const NEVER = new AbortController().signal;
const DAY_MS = 86_400_000;

/** A size decides the bytes, so any version can be checked. All contents share their first chunks. */
export function contentOf(size: number): Uint8Array {
  const noise = (seed: number, outputLength: number) =>
    createHash("shake128", { outputLength }).update(String(seed)).digest();
  const bytes = new Uint8Array(noise(size, size));
  bytes.set(noise(0, Math.min(size >> 1, 150_000)));
  return bytes;
}

export class BoundedWorld implements AsyncDisposable {
  readonly world: World = new World();
  bucket: MemoryS3 = new MemoryS3();
  readonly members: Member[] = [];

  get bytes(): number {
    return this.bucket.objects.values().reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** The first one makes the volume. */
  async add(isBounded: boolean): Promise<Member> {
    const folder = this.members.length === 0 ? undefined : await this.restore();
    const member = new Member(this, await this.world.copy(folder), isBounded);
    if (isBounded) await chooseContents(member.copy.store, "on-demand");
    await member.update();
    this.members.push(member);
    return member;
  }

  /** A whole replica from the paper key, which must lack nothing. */
  async restore(): Promise<string> {
    this.world.connect = () => new BucketStore(this.bucket.client("restore"), NEVER, () => {});
    const { folder, problems } = await this.world.restore();
    assert.deepEqual(problems, []);
    return folder;
  }

  /** Deletes all that the bucket may delete. */
  async sweep(by: Member = this.members[0]): Promise<void> {
    for (let i = 0; i < 2; i++) {
      this.bucket.nowMs += 2 * DAY_MS;
      await by.update({ audit: 0 });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world[Symbol.asyncDispose]();
  }
}

export class Member {
  /** The contents that each of its snapshots must keep. */
  readonly snapshots: Map<string, Uint8Array[]> = new Map();

  constructor(readonly all: BoundedWorld, public copy: Copy, readonly isBounded: boolean) {}

  /** Step 2n is just before request n, and 2n + 1 just after it. Returns whether the update came that far. */
  async update(more: Partial<UpdateJob> = {}, killAt = Infinity): Promise<boolean> {
    const { world, bucket } = this.all;
    let steps = 0;
    let memory = undefined as Copy["memory"] | undefined;
    let released = Promise.resolve();
    const step = () => {
      if (steps++ < killAt) return;
      memory ??= this.copy.memory;
      throw new Error("killed");
    };
    const s3 = bucket.client(
      this.copy.key,
      (request) => Promise.try(() => [step(), request(), step()] as const).then(([, reply]) => reply),
    );
    world.connect = () => new BucketStore(s3, NEVER, (one) => released = one);
    await this.copy.update({
      paperKey: world.paperKey,
      ...this.isBounded && { claim: { name: "node" } },
      ...more,
    }).catch((thrown) => memory ?? Promise.reject(thrown)).finally(() => released);
    if (memory === undefined) return false;
    // A killed node saves nothing more, and its lease runs out.
    this.copy.memory = memory;
    bucket.nowMs += DAY_MS / 24;
    return true;
  }

  /** Evicts all that it may. A step is a message to the state Worker. Returns whether it was killed. */
  async evict(killAt = Infinity): Promise<boolean> {
    const { store, store: { cache, state }, memory, secret } = this.copy;
    if (!this.isBounded || memory.isFreeing || memory.damaged) return false;
    await cache.configure({ bytesMax: 1, vault: "bucket" });
    const killed = Promise.withResolvers<true>();
    const say = state.say;
    const isKilled = await this.#reading(async (has) => {
      let steps = 0;
      state.say = (message) => steps++ < killAt ? say.call(state, message) : killed.resolve(true);
      return await Promise.race([
        cache.evict({ has }).then(() => (state.say = say, steps > killAt)),
        killed.promise,
      ]);
    });
    if (isKilled) {
      await this.copy.kill();
      this.copy = Object.assign(await this.all.world.copy(store.folder), { memory, secret });
    }
    // Writers of the simulation never wait.
    await this.copy.store.cache.configure({ bytesMax: 1e12 });
    return isKilled;
  }

  /** Removes a file, and its history. */
  async purge(name: string): Promise<void> {
    const { server, root, store } = this.copy;
    await Promise.try(() => server.walk(root, name, call)).then(
      (file) => server.remove(file, call),
      () => {},
    );
    await store.purge([name]);
  }

  async snapshot(name: string): Promise<void> {
    await this.copy.store.snapshot(name, "me");
    this.snapshots.set(name, await this.#current());
  }

  async unsnapshot(name: string): Promise<void> {
    if (this.snapshots.delete(name)) await this.copy.store.unsnapshot(name, "me");
  }

  /** Reads all its files and snapshots. */
  async check(): Promise<void> {
    const { store } = this.copy;
    await this.#reading(async () => {
      for (const content of [await this.#current(), ...this.snapshots.values()].flat()) {
        const bytes = new Uint8Array(decodeDescriptor(content).size);
        if (store.lacks(content, 0, bytes.length)) await store.fetch(content, 0, bytes.length, NEVER);
        store.openContent(content).read(0, bytes);
        assert.ok(bytes.toHex() === contentOf(bytes.length).toHex(), `the content of ${bytes.length} bytes`);
      }
    });
  }

  async #current(): Promise<Uint8Array[]> {
    await this.copy.store.caughtUp();
    return this.copy.store.index.list(ROOT_INO, 0, 1000).flatMap(({ node }) => node.content ?? []);
  }

  /** Runs `act` while the bucket answers reads. */
  async #reading<T>(
    act: (has: (ids: readonly Uint8Array[]) => Promise<readonly boolean[]>) => Promise<T>,
  ): Promise<T> {
    const { store, memory, secret } = this.copy;
    const vault = new BucketStore(this.all.bucket.client("reader"), NEVER, () => {});
    await vault.lock(FOLDER, "peek");
    let answer = Promise.withResolvers<readonly boolean[] | string | undefined>();
    let ask!: (ids: readonly Uint8Array[]) => void;
    // A kill can end `act` in the middle of a question, when nothing waits for `ask`.
    const ended = Promise.withResolvers<undefined>();
    const served = serveReads(
      { secrets: [secret], work: `${store.folder}-work` },
      {
        store: vault,
        replica: replicaOf(store),
        known: () => Promise.resolve({ seen: memory.head, writers: undefined, self: incarnationOf(store) }),
        nextQuestion: (last) => {
          const question = Promise.withResolvers<readonly Uint8Array[]>();
          ask = question.resolve;
          answer.resolve(last);
          return Promise.race([ended.promise, question.promise]);
        },
      },
    );
    await Promise.race([answer.promise, served]);
    try {
      return await act(async (ids) => {
        answer = Promise.withResolvers();
        ask(ids);
        const has = await Promise.race([answer.promise, served]);
        return Array.isArray(has) ? has : [];
      });
    } finally {
      ended.resolve(undefined);
      await served;
    }
  }
}
