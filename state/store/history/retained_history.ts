/** The key in `meta` under which `RetainedHistory` is stored. */
export const KEPT = "kept";

/** The journal records whose complete tree is still in history, not counting snapshots. */
export interface RetainedHistory {
  /** Every record from this one on is kept. */
  readonly from: number;
  /** The kept records before `from`, in ascending order. */
  readonly points: readonly number[];
}

export function packKept({ from, points }: RetainedHistory): Uint8Array {
  return new Uint8Array(Float64Array.of(from, ...points).buffer);
}

/** Without a stored value, history was never thinned and every record is kept. */
export function unpackKept(packed: Uint8Array | undefined): RetainedHistory {
  if (packed === undefined) return { from: 0, points: [] };
  const [from, ...points] = new Float64Array(packed.slice().buffer);
  return { from, points };
}
