import { NineError, type Principal, type Timestamp } from "../../9p/mod.ts";
import type { Operation } from "../operation/mod.ts";
import type { IndexReader } from "../store/mod.ts";
import type { Following } from "./index_progress.ts";
import type { Gate } from "./change_gate.ts";
import { now } from "./now.ts";
import { checkRestorable } from "./restorable.ts";

/** Files in the record of a restoring. */
const HELD_MAX = 1_000_000;

/** What they have of the store. */
export interface SnapshotsOptions {
  readonly following: Following;
  readonly gate: Gate;
  index(): IndexReader;
  /** Gives the number of the operation. */
  append(operation: Operation): number;
  /** Resolves when the index has everything up to that operation, by default the last. */
  caughtUp(number?: number): Promise<void>;
  /** While history goes that is not kept. */
  collecting(): Promise<void> | undefined;
  /** Makes versions of what was written. */
  settle(): void;
  /** Throws ENOSPC while writes wait in the log for room: a snapshot would lack them. */
  checkRoom(): void;
  /** Files that somebody has open. */
  heldFiles(): number[];
}

/** Names the tree of a moment, takes such names away, and goes back to what had one. */
export class Snapshots {
  readonly #options: SnapshotsOptions;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  async add(name: string, by: Principal): Promise<void> {
    const { index, following, caughtUp } = this.#options;
    await caughtUp();
    following.checkAlive();
    if (index().past.snapshot(name)) throw new NineError("EEXIST", `The snapshot ${name} already exists`);
    await caughtUp(this.#name(name, by, now()));
  }

  async remove(name: string, by: Principal): Promise<void> {
    const { index, gate, following, append, caughtUp } = this.#options;
    await caughtUp();
    // It may be what is gone back to.
    while (gate.closing !== undefined) await gate.closing.done.promise;
    if (!index().past.snapshot(name)) throw new NineError("ENOENT", `There is no snapshot ${name}`);
    following.checkAlive();
    await caughtUp(append({ kind: "unsnapshot", name, by, time: now() }));
  }

  /** `name` is that of a snapshot, or a time. */
  async restore(name: string, path: readonly string[], before: string, by: Principal): Promise<void> {
    const { index, gate, following, append, caughtUp, collecting, heldFiles } = this.#options;
    // One after the other, and none while history goes that it needs.
    while (gate.closing !== undefined) await gate.closing.done.promise;
    const restoring = gate.close();
    try {
      await collecting();
      await caughtUp();
      following.checkAlive();
      const { past } = index();
      const seq = past.recordNamed(name);
      if (seq === undefined) {
        throw new NineError("ENOENT", `There is no snapshot ${name}, and no history of such a time`);
      }
      // The log names the record: a time could mean a later one when the operation is applied.
      const snapshot = past.snapshot(name) ? name : `@${seq}`;
      if (past.snapshot(before)) throw new NineError("EEXIST", `The snapshot ${before} already exists`);
      checkRestorable(index(), path, { name, seq });
      const held = heldFiles();
      if (held.length > HELD_MAX) {
        throw new NineError(
          "EBUSY",
          `${held.length} files are open; the limit while restoring is ${HELD_MAX}`,
        );
      }
      const time = now();
      this.#name(before, by, time);
      restoring.number = append({ kind: "restore", snapshot, path: path.join("/"), held, by, time });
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
