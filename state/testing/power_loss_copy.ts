import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Log } from "../log/mod.ts";
import type { SignedRecord } from "../record/mod.ts";
import { sameContents } from "../store/mod.ts";
import { Demands, type Head, type Refused, type Stored, type SyncStore, type Unmet } from "../sync/mod.ts";
import { type Author, authorBytes } from "../tree/mod.ts";
import { DATABASE, LOG } from "../volume/mod.ts";
import { Copy, type Parts } from "./copies.ts";
import type { Negligence, PowerLossDisk } from "./power_loss_disk.ts";
import type { SteppingClock } from "./stepping_clock.ts";
import { DatabaseGuard } from "../guard/mod.ts";
import type { ContentsChoice } from "../copies/exchange_messages.ts";
import { CHOICE } from "../copies/replica_writer.ts";
import { VolumeWriter } from "../worker/volume_writer.ts";
import { verify } from "../verify/verify.ts";

const OPTIONS = { owned: { uid: "me", gid: "us" }, checkpointOperations: 50_000 };
/** Small, so that the log has several segments. */
const SEGMENT_BYTES = 3000;
const RETAIN_NOTHING = { everything: 0, hourly: 0, daily: 0 };

/** A safety measure to leave out, to check that the simulation notices. */
export type Neglect = Negligence | "chunks" | "shared" | "needed";

interface PowerLossParts extends Parts {
  readonly disk: PowerLossDisk;
}

export interface Wiring {
  readonly clock: SteppingClock;
  readonly folder: string;
  /** Seeds this replica's random values. */
  readonly number: number;
  readonly neglects?: Neglect;
  /** How many random values were drawn. */
  draws: number;
}

/**
 * A replica with real storage, driven as the state Worker and the main isolate would, that can lose power at
 * any moment.
 */
export class PowerLossCopy extends Copy {
  readonly disk: PowerLossDisk;
  readonly #log: Log;
  readonly wiring: Wiring;
  /** Files with writes that are not versions yet. */
  readonly writing = new Set<number>();
  /** For each author, the last record that this replica told a peer it has durably. */
  readonly promised: Map<Author, Head>;
  /** This replica's on-demand fetches. `waiting` holds their callbacks by id. */
  readonly demands: Demands;
  readonly waiting = new Map<number, (unmet: Unmet | undefined) => void>();
  #isAbandoned = false;
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(wiring: Wiring, parts: PowerLossParts, promised: Map<Author, Head>) {
    super(wiring.clock, wiring.folder, parts);
    this.wiring = wiring;
    this.disk = parts.disk;
    this.#log = parts.log;
    this.promised = promised;
    this.demands = new Demands(this.writer.copy.demandStore, (id, unmet) => this.waiting.get(id)?.(unmet));
    this.isBatching = true;
  }

  static async open(
    wiring: Wiring,
    disk: PowerLossDisk,
    promised = new Map<Author, Head>(),
  ): Promise<PowerLossCopy> {
    const parts = await openParts(wiring, disk);
    try {
      return new PowerLossCopy(wiring, parts, promised);
    } catch (thrown) {
      closeAll(parts);
      throw thrown;
    }
  }

  /** The number of the last logged operation. `synced` numbers the last durable one. */
  get last(): number {
    return this.#log.last;
  }

  get operations(): Log {
    return this.#log;
  }

  get synced(): number {
    return this.#log.synced;
  }

  /**
   * Crashes and reopens the replica. With `lossSeed`, unsynced data may be lost. It crashes again during
   * recovery if that takes more than `callsLeft` writing calls.
   */
  async restart(lossSeed?: number, callsLeft = Infinity): Promise<PowerLossCopy> {
    const last = this.last;
    const synced = this.synced;
    this.abandon();
    let disk = this.disk.turnOn(lossSeed);
    disk.callsLeft = callsLeft;
    let next: PowerLossCopy;
    try {
      next = await PowerLossCopy.open(this.wiring, disk, this.promised);
    } catch (thrown) {
      if (!disk.isOff) throw thrown;
      disk = disk.turnOn(lossSeed);
      next = await PowerLossCopy.open(this.wiring, disk, this.promised);
    }
    disk.callsLeft = Infinity;
    next.#checkKept(last, lossSeed === undefined ? last : synced);
    return next;
  }

  /** Crashes without a restart. */
  abandon(): void {
    this.disk.turnOff();
    if (this.#isAbandoned) return;
    this.#isAbandoned = true;
    this.index[Symbol.dispose]();
    closeAll(this.parts);
  }

  /** Checks that all durable operations and promised records survived. */
  #checkKept(last: number, kept: number): void {
    assert.ok(
      this.last >= kept,
      `Operations up to ${kept} of ${last} were durable, and ${this.last} are there`,
    );
    using db = new DatabaseSync(join(this.folder, DATABASE), { readOnly: true });
    const head = db.prepare("SELECT number, hash FROM author WHERE author = ?");
    const record = db.prepare("SELECT hash FROM journal WHERE author = ? AND number = ?");
    for (const [author, { number, hash }] of this.promised) {
      const bytes = authorBytes(author);
      const there = head.get(bytes) as { number: number; hash: Uint8Array } | undefined;
      assert.ok(
        there && there.number >= number,
        `Record ${number} of ${hex(bytes)} was promised, and ${there?.number ?? 0} are there`,
      );
      const found = there.number === number ? there : record.get(bytes, number) as { hash: Uint8Array };
      assert.equal(
        hex(found.hash),
        hex(hash),
        `Record ${number} of ${hex(bytes)} is the one that was promised`,
      );
    }
  }

  /** Syncs the log and applies it. */
  async catchUp(): Promise<void> {
    await this.#log.sync();
    this.apply();
    if (this.writer.isCheckpointDue) this.checkpoint();
  }

  async sync(): Promise<void> {
    await this.#log.sync();
  }

  /** Applies the logged operations. */
  override apply(): void {
    super.apply();
    this.writer.takeChanged();
  }

  /** After a power loss, the WAL's tail stays damaged until SQLite restarts it. */
  override check(): void {
    const { problems } = verify(this.folder, undefined, this.disk);
    assert.deepEqual(problems.filter((each) => !/-wal is damaged/.test(each)), []);
  }

  checkpoint(): void {
    this.index.renew();
    this.writer.checkpoint();
    this.#log.drop(this.writer.needless);
  }

  /** Does what `lux9 volume gc` and an idle Worker do. */
  collect(): void {
    const { packs } = this.writer.garbage.collect(RETAIN_NOTHING);
    this.index.renew();
    this.writer.garbage.removePacks(packs);
    for (let steps = 0; steps < 20 && this.writer.garbage.tidy(true); steps++);
    this.index.renew();
  }

  /** Turns all pending writes into versions. */
  settleAll(): void {
    for (const ino of this.writing) this.log("settle", { ino });
    this.writing.clear();
  }

  /** Closes all open files. */
  letGo(): void {
    this.settleAll();
    for (const ino of this.held) if (this.index.node(ino)?.nlink === 0) this.log("forget", { ino });
    this.held.clear();
    this.uses.clear();
  }

  /** Whether this replica is whole or on-demand. */
  get contents(): ContentsChoice {
    return (this.index.meta(CHOICE) ?? "whole") as ContentsChoice;
  }

  /** This replica as a SyncStore. `contents` changes its choice permanently. */
  store(contents?: ContentsChoice): SyncStore {
    const store = this.writer.copy.store({
      contents,
      name: `copy ${this.wiring.number}`,
      heals: false,
      take: (records, absent) => this.inTurn(() => this.#take(records, absent)),
    });
    const { neglects } = this.wiring;
    if (neglects === "chunks") store.pieceOf = () => undefined;
    if (neglects === "needed") store.putsOff = () => this.contents === "on-demand";
    return store;
  }

  /** Serialises client work and received batches, which exclude each other on a real node. */
  inTurn<T>(act: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(act);
    this.#turn = result.catch(() => {});
    return result;
  }

  async #take(records: readonly SignedRecord[], absent: readonly Stored[]): Promise<readonly Refused[]> {
    this.settleAll();
    const { number } = this.log("receive", {});
    await this.catchUp();
    const writers = [...this.uses].flatMap(([ino, use]) =>
      use === "private" ? this.index.node(ino) ?? [] : []
    );
    const refused = this.writer.copy.receive({ records, chunks: [], absent }, number, this.heldFiles());
    this.index.renew();
    this.writer.takeChanged();
    for (const before of writers) {
      const after = this.index.node(before.ino);
      assert.ok(after && sameContents(before, after), `File ${before.ino} changed under its writer`);
    }
    return refused;
  }
}

async function openParts(wiring: Wiring, disk: PowerLossDisk): Promise<PowerLossParts> {
  const { folder, clock, number, neglects } = wiring;
  const guard = new DatabaseGuard(disk);
  let writer: VolumeWriter | undefined;
  let log: Log | undefined;
  try {
    guard.open(Infinity);
    writer = new VolumeWriter(disk, folder, OPTIONS, guard, {
      nowSec: () => clock.time().sec,
      randomBytes: (size) => new Uint8Array(Buffer.alloc(size, `${number}.${wiring.draws++}.`)),
    });
    if (neglects === "shared") writer.share = () => {};
    log = openLog(wiring, disk, writer.replayAfter, writer.needless);
    await log.sync();
    assert.deepEqual(writer.recover(log.last), []);
    if (log.last < writer.applied) {
      log.close();
      log = openLog(wiring, disk, writer.applied);
    }
    writer.takeChanged();
    return { disk, guard, writer, log };
  } catch (thrown) {
    closeAll({ guard, writer, log });
    throw thrown;
  }
}

function openLog(wiring: Wiring, disk: PowerLossDisk, after: number, needless = after): Log {
  const salt = () => Math.imul(++wiring.draws, 0x9e3779b1);
  return new Log(disk, LOG, { after, needless, segmentBytes: SEGMENT_BYTES, salt });
}

/** Closing fails after a power loss, which is expected. The database is closed first. */
function closeAll({ writer, guard, log }: Partial<Parts>): void {
  for (const part of [writer, guard, log]) {
    try {
      part?.[Symbol.dispose]();
    } catch (thrown) {
      if (!/lost its power/.test(String(thrown))) throw thrown;
    }
  }
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
