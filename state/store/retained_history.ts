/** The key in `meta` under which `Kept` is stored. */
export const KEPT = "kept";

/** The journal records whose complete tree is still in history, not counting snapshots. */
export interface Kept {
  /** Every record from this one on is kept. */
  readonly from: number;
  /** The kept records before `from`, in ascending order. */
  readonly points: readonly number[];
}

export function packKept({ from, points }: Kept): Uint8Array {
  return new Uint8Array(Float64Array.of(from, ...points).buffer);
}

/** Without a stored value, history was never thinned and every record is kept. */
export function unpackKept(packed: Uint8Array | undefined): Kept {
  if (packed === undefined) return { from: 0, points: [] };
  const [from, ...points] = new Float64Array(packed.slice().buffer);
  return { from, points };
}
