import { NineError, type Principal, type Timestamp } from "../../9p/mod.ts";
import type { Operation } from "../operation/mod.ts";
import type { IndexReader } from "../store/mod.ts";
import type { IndexProgress } from "./index/index_progress.ts";
import type { ChangeGate } from "./change_gate.ts";
import { now } from "./now.ts";
import { checkNoOpenDatabase, checkRestorable } from "./restorable.ts";

/** The most open files that a restore operation can list. */
const HELD_MAX = 1_000_000;

/** The options for a change of the whole volume, during which clients wait: a restore or a merge. */
export interface GatedOptions {
  readonly progress: IndexProgress;
  readonly gate: ChangeGate;
  index(): IndexReader;
  /** Logs an operation, and returns its number. */
  append(operation: Operation): number;
  /** Settles all written files. */
  settle(): void;
  heldFiles(): number[];
}

export interface SnapshotsOptions extends GatedOptions {
  /** Resolves when the index has every operation up to `number`, by default the last. */
  caughtUp(number?: number): Promise<void>;
  /** The running garbage collection, if any. */
  collecting(): Promise<void> | undefined;
  /** Throws ENOSPC while writes wait in the log for room: a snapshot would lack them. */
  checkRoom(): void;
  /** The paths of the SQLite databases that programs have locked. */
  openDatabases(): string[];
}

export class Snapshots {
  readonly #options: SnapshotsOptions;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  async add(name: string, by: Principal): Promise<void> {
    const { index, progress, caughtUp } = this.#options;
    await caughtUp();
    progress.checkAlive();
    if (index().past.snapshot(name)) throw new NineError("EEXIST", `The snapshot ${name} already exists`);
    await caughtUp(this.#name(name, by, now()));
  }

  async remove(name: string, by: Principal): Promise<void> {
    const { index, gate, progress, append, caughtUp } = this.#options;
    await caughtUp();
    // A running restore may be using this snapshot.
    while (gate.closing !== undefined) await gate.closing.done.promise;
    if (!index().past.snapshot(name)) throw new NineError("ENOENT", `There is no snapshot ${name}`);
    progress.checkAlive();
    await caughtUp(append({ kind: "unsnapshot", name, by, time: now() }));
  }

  /** `name` is a snapshot's name, or a time. */
  async restore(
    name: string,
    path: readonly string[],
    before: string,
    by: Principal,
    former: readonly string[],
  ): Promise<void> {
    const { index, gate, progress, append, caughtUp, collecting, heldFiles } = this.#options;
    // One restore at a time, and none during a garbage collection, which could delete the history that it
    // needs.
    while (gate.closing !== undefined) await gate.closing.done.promise;
    const restoring = gate.close();
    try {
      await collecting();
      await caughtUp();
      progress.checkAlive();
      const { past } = index();
      const seq = past.recordNamed(name);
      if (seq === undefined) {
        throw new NineError("ENOENT", `There is no snapshot ${name}, and no history of such a time`);
      }
      // The log names the record: a time could mean a later one when the operation is applied.
      const snapshot = past.snapshot(name) ? name : `@${seq}`;
      if (past.snapshot(before)) throw new NineError("EEXIST", `The snapshot ${before} already exists`);
      checkRestorable(index(), path, former, { name, seq });
      checkNoOpenDatabase(path, this.#options.openDatabases());
      const held = heldFiles();
      if (held.length > HELD_MAX) {
        throw new NineError(
          "EBUSY",
          `${held.length} files are open; the limit while restoring is ${HELD_MAX}`,
        );
      }
      const time = now();
      this.#name(before, by, time);
      const source = former.join("/") === path.join("/") ? undefined : former.join("/");
      restoring.number = append({ kind: "restore", snapshot, path: path.join("/"), source, held, by, time });
    } catch (thrown) {
      gate.open();
      throw thrown;
    }
    await caughtUp(restoring.number);
  }

  #name(name: string, by: Principal, time: Timestamp): number {
    this.#options.checkRoom();
    this.#options.settle();
    return this.#options.append({ kind: "snapshot", name, by, time });
  }
}
