import { createHash } from "node:crypto";
import { type ArchiveTable, type Base, recordTree, ReplicaTree } from "../archive/mod.ts";
import type { OpenVault } from "../objects/mod.ts";
import { materialize, removeReplica } from "./materialize.ts";

/** Holds a recovered snapshot until a replica that has it takes its place. */
export const UNKNOWN_HOLDER = "0".repeat(16);

export interface Recovered extends AsyncDisposable {
  /** It has the merged texts, which are in no pack. */
  readonly tree: ReplicaTree;
  /** Why later states are missing. */
  readonly problem: string | undefined;
}

/**
 * Finds the restore points of a vault from before format 3: the history and snapshots of its checkpoint, and each state of its log.
 * It builds a replica without contents in `scratch` for that. Throws Damaged if the checkpoint is.
 */
export async function recoverPoints(
  vault: OpenVault,
  into: ArchiveTable,
  scratch: string,
): Promise<Recovered> {
  await using stack = new AsyncDisposableStack();
  stack.defer(() => removeReplica(scratch));
  await removeReplica(scratch);
  const { store, problem } = await materialize(vault, scratch, {
    contents: "on-demand",
    isReader: true,
    replays: true,
  });
  await store.close();
  const tree = stack.use(new ReplicaTree(scratch));
  const snapshots = tree.past.snapshots().map(({ seq, sec, name }) => ({
    seq,
    time: sec,
    node: "",
    snapshot: { name, seq, holders: [UNKNOWN_HOLDER] },
  }));
  const checkpoint = vault.head.checkpoint!.rows[0].name;
  let base: Base | undefined;
  for (const { seq, time, ...facts } of [...tree.moments(), ...snapshots].sort((a, b) => a.seq - b.seq)) {
    recordTree(into, tree, seq, base);
    if (into.hasChanges || "snapshot" in facts) {
      // An id that was listed must name the same point when the next command recovers it again.
      const id = createHash("sha256").update(`${checkpoint} ${into.nextNumber}`).digest("hex").slice(0, 12);
      into.addPoint({ ...facts, id, timeMs: Math.max(0, time) * 1000, ageSec: 0 });
    }
    base = { seq, point: into.nextNumber - 1 };
  }
  const open = stack.move();
  return { tree, problem, [Symbol.asyncDispose]: () => open.disposeAsync() };
}
