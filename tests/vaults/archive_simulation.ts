/**
 * Three nodes change one volume day by day, and store it in a bucket in memory. One has a bounded cache. They keep no history
 * themselves, so every earlier state depends on the vault. A guest comes by now and then.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { cpSync, rmSync } from "node:fs";
import { O, S } from "../../9p/mod.ts";
import { choosePoint } from "../../cli/vaults/choose_point.ts";
import { chooseContents } from "../../mesh/replication/anti_entropy/mod.ts";
import { call, type Dentry, mkdir } from "../../servers/volume/testing/fixture.ts";
import { BucketStore } from "../../services/vaults/bucket/mod.ts";
import type { Copy } from "../../services/vaults/exchange/testing/vaults.ts";
import { incarnationOf, type UpdateJob, volumeFacts } from "../../services/vaults/job/mod.ts";
import { filesOf, reading } from "../../services/vaults/points/testing/points.ts";
import { type Random, seeded } from "../../state/disk/random.ts";
import { ArchiveModel, type Confirmed, DAY_MS, RETENTION } from "./archive_model.ts";
import { BoundedWorld, contentOf, Member } from "./bounded_world.ts";
import { MemoryS3 } from "./memory_s3.ts";
import { mayAdminister } from "../../services/vaults/head/mod.ts";
import { SourceSimulation } from "./source_simulation.ts";
import { newPaperKey, paperRecipient } from "../../services/vaults/format/mod.ts";

const REPLICA = {
  retention: { everything: 0, hourly: 0, daily: 0 },
  journal: { records: 200, bytes: 1 << 20 },
};
const START_MS = Date.UTC(2031, 0, 1);
const CHECK_DAYS = 10;

export interface Outcome {
  /** The vault's size at each check. */
  readonly sizes: number[];
  readonly counts: Record<string, number>;
}

/** One of the rare events happens every `eventDays`. Without `hasPoints` the vault keeps the format and rules of 0.2.0. */
export async function simulate(
  options: { seed: number; days: number; eventDays: number; hasPoints: boolean },
): Promise<Outcome> {
  await using all = new BoundedWorld();
  all.world.isOnTrial = !options.hasPoints;
  await using backup = new SourceSimulation(seeded(options.seed));
  return await new Simulation(all, backup, seeded(options.seed)).run(options.days, options.eventDays);
}

class Simulation {
  readonly model = new ArchiveModel();
  readonly counts: Record<string, number> = {};
  /** The node of each replica's key, also of revoked ones. */
  readonly owners = new Map<string, string>();
  nowMs = START_MS;
  skewMs = 0;
  lastSnapshot: Confirmed | undefined;
  guest: Member | undefined;
  lastStolen: Confirmed | undefined;

  constructor(readonly all: BoundedWorld, readonly backup: SourceSimulation, readonly random: Random) {
    all.world.nowMs = () => this.nowMs + this.skewMs;
  }

  async run(days: number, eventDays: number): Promise<Outcome> {
    const { all, random: { below, chance } } = this;
    for (const isBounded of [false, true, false]) await this.join(isBounded);
    const events = [this.snapshot, this.rollBack, this.jumpClock, this.revoke, this.move, this.hostGuest];
    const sizes: number[] = [];
    for (let day = 1; day <= days; day++) {
      this.nowMs = START_MS + day * DAY_MS;
      all.bucket.nowMs += DAY_MS;
      if (day % eventDays === 0) await events[day / eventDays % events.length].call(this);
      for (const member of [all.members[1 + below(2)], all.members[0]]) {
        await this.change(member);
        await this.update(member, chance(0.15) ? below(40) : Infinity);
        if (chance(0.4)) await member.copy.store.collect();
        if (member.isBounded && chance(0.5)) await member.evict().then(() => this.count("evictions"));
      }
      if (day % CHECK_DAYS !== 0) continue;
      await this.check();
      await this.backup.step(this.nowMs);
      sizes.push(all.bytes);
      // A merge after a rollback leaves one, which would keep its state for ever.
      await this.removeSnapshots("before-rejoin");
    }
    await all.restore();
    return { sizes, counts: { ...this.counts, ...this.backup.counts } };
  }

  count(what: string, amount = 1): void {
    this.counts[what] = (this.counts[what] ?? 0) + amount;
  }

  async change({ copy }: Member): Promise<void> {
    const { below, chance } = this.random;
    const { server, root } = copy;
    const find = (dir: Dentry, name: string) =>
      Promise.try(() => server.walk(dir, name, call)).catch(() => undefined);
    // Each node writes names of its own, or conflict files would pile up.
    const own = copy.name[0];
    const size = 1000 + below(chance(0.3) ? 600_000 : 30_000);
    await copy.write(`${own}-${below(3)}`, contentOf(size));
    this.count("bytes written", size);
    if (!chance(0.25)) return;
    const first = await find(root, `${own}-here`);
    const folder = first ?? await find(root, `${own}-there`) ?? mkdir(server, root, `${own}-there`);
    const file = await find(root, `${own}-small`) ?? await find(folder, "moved");
    if (chance(0.3)) await server.rename(folder, root, first ? `${own}-there` : `${own}-here`, false, call);
    else if (file === undefined) await copy.write(`${own}-small`, contentOf(10 + below(500)));
    else if (chance(0.5)) await server.rename(file, folder, "moved", false, call);
    else await server.remove(file, call);
  }

  /** Returns the state that the vault has confirmed, unless the node was killed. */
  async update(
    member: Member,
    killAt = Infinity,
    more: Partial<UpdateJob> = {},
  ): Promise<Confirmed | undefined> {
    this.model.attemptsMs.push(this.nowMs += 60_000);
    const { store } = member.copy;
    await store.caughtUp();
    const volume = { ...volumeFacts(store, "data"), retention: RETENTION };
    const isKilled = await member.update({ volume, audit: 0, checkpoints: "to free", ...more }, killAt);
    this.count(isKilled ? "crashes" : "confirmed states");
    if (isKilled) return undefined;
    await store.caughtUp();
    const state = {
      files: await sizesIn(member.copy),
      timeMs: this.nowMs,
      at: new Date(this.nowMs + this.skewMs).toISOString(),
    };
    this.model.confirmed.push(state);
    return state;
  }

  async join(isBounded: boolean): Promise<void> {
    const { all } = this;
    const copy = await all.world.copy(all.members.length > 0 ? await all.restore() : undefined, REPLICA);
    copy.name = `${all.members.length}-${this.owners.size}`;
    if (isBounded) await chooseContents(copy.store, "on-demand");
    const member = new Member(all, copy, isBounded);
    all.members.push(member);
    this.tellMembers();
    await this.update(member);
  }

  tellMembers(): void {
    const copies = [...this.all.members, ...this.guest ? [this.guest] : []].map(({ copy }) => copy);
    const keys = copies.map(({ key }) => key);
    this.all.world.members = { readers: keys, writers: keys, guests: this.guest && [this.guest.copy.key] };
    for (const { store, key } of copies) this.owners.set(volumeFacts(store, "data").key, key);
    for (const { store } of copies) {
      store.allow({ isReader: false, members: new Map(this.owners), changers: new Set(keys) });
    }
  }

  async updateAll(): Promise<void> {
    for (const member of [...this.all.members, ...this.all.members]) await this.update(member);
  }

  /** A guest changes a file, and makes the request of every vault command. It even knows the paper key. */
  async hostGuest(): Promise<void> {
    const { all, all: { world, members: [owner] } } = this;
    await this.updateAll();
    // vault restore and check
    const copy = await world.copy(await all.restore(), REPLICA);
    copy.name = "guest";
    const guest = this.guest = new Member(all, copy, false);
    this.tellMembers();
    await this.update(owner);
    // vault history and mount
    const pointIds = () => this.reading((_, points) => Promise.resolve(points.map(({ id }) => id)));
    const points = await pointIds();
    const { paper, retention } = owner.copy.memory.head!;
    // vault add and sync
    await this.update(guest);
    await copy.write("guest", contentOf(3000 + this.owners.size));
    await this.update(guest);
    const refused: Record<string, Partial<UpdateJob>> = {
      "add --new-key": { paper: await paperRecipient(await newPaperKey()), replacesPaper: true },
      "prune --point": { prunes: { paper, points: points.slice(0, 1) } },
      "prune --shorten": { prunes: { paper, shortens: true } },
      "prune --damaged": { prunes: { paper, forgetsDamaged: true } },
      "rm --forget": { forgets: incarnationOf(all.members[1].copy.store).slice(0, 8) },
      "add --no-compress": { compresses: false },
      "upgrade": { upgrades: true },
    };
    for (const [command, request] of Object.entries(refused)) {
      await assert.rejects(guest.update({ ...request, checkpoints: "now" }), /is a guest/, command);
      this.count("refusals of the guest");
    }
    assert.ok(!mayAdminister(copy.memory.head!, [copy.key], [copy.key]), "rm --drop");
    // volume purge, and then vault sync --heal and add --take-over
    await copy.store.purge([]);
    await this.update(guest, Infinity, { audit: Infinity, checkpoints: "now", takesOver: true });
    assert.ok(new Set(await pointIds()).isSupersetOf(new Set(points)), "the guest has deleted a point");
    await this.check();
    await this.updateAll();
    assert.partialDeepStrictEqual(owner.copy.memory.head, { paper, retention });
    await copy.close();
    this.guest = undefined;
    this.tellMembers();
  }

  /** A laptop leaves a photo only in the vault, and is stolen. A new one takes its place. */
  async revoke(): Promise<void> {
    await this.pruneLostNodes();
    await this.updateAll();
    const laptop = this.all.members.pop()!;
    await laptop.copy.write("photo", contentOf(5000 + this.owners.size));
    this.lastStolen = Object.assign((await this.update(laptop))!, { isPinned: true });
    await laptop.copy.close();
    this.tellMembers();
    assert.ok(
      !(await this.update(this.all.members[0]))!.files.has("/photo"),
      "a revoked node's file entered the mesh",
    );
    await this.join(false);
    this.count("revocations");
  }

  /** The states and snapshots of lost machines stay until their owner deletes them. */
  async pruneLostNodes(): Promise<void> {
    const { world, members } = this.all;
    const alive = members.map(({ copy }) => incarnationOf(copy.store));
    const points = (await this.reading((_, all) => Promise.resolve(all)))
      .filter(({ isKept, snapshot }) =>
        isKept || snapshot?.holders.every((holder) => !alive.includes(holder))
      );
    const prunes = { paper: await paperRecipient(world.paperKey), points: points.map(({ id }) => id) };
    await this.update(members[0], Infinity, { prunes, checkpoints: "now" });
    if (this.lastStolen) this.lastStolen.isPinned = false;
  }

  reading<T>(act: Parameters<typeof reading<T>>[1]): Promise<T> {
    const { world, bucket } = this.all;
    world.connect = () => new BucketStore(bucket.client("owner"), new AbortController().signal, () => {});
    return reading(world, act);
  }

  /** A machine stores a change, and is then put back to an image of its disk from before that. */
  async rollBack(): Promise<void> {
    const member = this.all.members[2];
    const { memory, secret, name, store: { folder } } = member.copy;
    const reopen = async (meanwhile: () => void) => {
      await member.copy.close();
      meanwhile();
      member.copy = Object.assign(await this.all.world.copy(folder, REPLICA), { memory, secret, name });
      this.tellMembers();
      await this.change(member);
      await this.update(member);
    };
    const image = this.all.world.path();
    await reopen(() => cpSync(folder, image, { recursive: true }));
    await reopen(() => {
      // The database keeps its inode.
      for (const { name } of Deno.readDirSync(folder)) {
        if (name !== "index.sqlite") rmSync(`${folder}/${name}`, { recursive: true });
      }
      Deno.writeFileSync(`${folder}/index.sqlite`, Deno.readFileSync(`${image}/index.sqlite`));
      cpSync(image, folder, { recursive: true, force: false });
    });
    this.count("rollbacks");
  }

  async jumpClock(): Promise<void> {
    for (this.skewMs of [3650 * DAY_MS, 0]) {
      await this.change(this.all.members[0]);
      await this.update(this.all.members[0]);
    }
    this.count("clock jumps");
  }

  /** The objects go to another provider. Under a new address the nodes have none of their local tables. */
  move(): void {
    const { objects, nowMs } = this.all.bucket;
    this.all.bucket = Object.assign(new MemoryS3(), { nowMs });
    for (const [key, { bytes }] of objects) this.all.bucket.objects.set(key, { bytes, etag: "copied" });
    for (const { copy } of this.all.members) {
      rmSync(`${copy.store.folder}-work`, { recursive: true, force: true });
    }
    this.count("moves");
  }

  async removeSnapshots(prefix: string): Promise<void> {
    for (const { copy: { store } } of this.all.members) {
      for (const { name } of store.index.past.snapshots()) {
        if (name.startsWith(prefix)) await store.unsnapshot(name, "me");
      }
    }
  }

  /** Replaces the last snapshot by a new one, on the bounded node. */
  async snapshot(): Promise<void> {
    if (this.lastSnapshot) this.lastSnapshot.isPinned = false;
    await this.removeSnapshots("s");
    const member = this.all.members[1];
    const state = {
      files: await sizesIn(member.copy),
      timeMs: this.nowMs,
      at: `s${this.nowMs}`,
      isPinned: true,
    };
    await member.copy.store.snapshot(state.at, "me");
    await this.update(member);
    this.model.confirmed.push(state);
    this.lastSnapshot = state;
    this.count("snapshots");
  }

  /** Restores every state that is owed, from the bucket and the paper key. */
  check(): Promise<void> {
    return this.reading(async (points, all) => {
      // An earlier format has the real clock's times, so there any point may stand for a state.
      const anyPoint = points.head.archive
        ? undefined
        : await Array.fromAsync(all, (point) => filesOf(points, point));
      const expected = new Map<number, Uint8Array>();
      for (const { files, at } of this.model.owed(this.nowMs)) {
        const isState = (found: Map<string, Uint8Array>) =>
          found.size === files.size &&
          files.entries().every(([path, size]) =>
            found.has(path) &&
            Buffer.compare(found.get(path)!, expected.getOrInsertComputed(size, contentOf)) === 0
          );
        const candidates = anyPoint ?? [await filesOf(points, choosePoint(all, at, new Date(this.nowMs)))];
        assert.ok(
          candidates.some(isState),
          `The confirmed state of ${at} does not restore on ${new Date(this.nowMs).toISOString()}`,
        );
        this.count("restores");
      }
    });
  }
}

/** The files that a node serves. */
async function sizesIn(
  copy: Copy,
  dir = copy.root,
  path = "",
  sizes = new Map<string, number>(),
): Promise<Map<string, number>> {
  const { server } = copy;
  const handle = await server.open(dir, O.RDONLY, call);
  for (const { name, attr } of await server.list(dir, handle, 0, 10_000, true, call)) {
    if ((attr!.mode & S.IFMT) !== S.IFDIR) sizes.set(`${path}/${name}`, attr!.size);
    else await sizesIn(copy, await server.walk(dir, name, call), `${path}/${name}`, sizes);
  }
  return sizes;
}
