/** Finds the commits that `git gc` hides when two nodes work in one repository. git moves refs into `packed-refs` then. */

export const PACKED_REFS = "packed-refs";
const PACKED_REF = /^([0-9a-f]{40,64}) (refs\/(?:heads|tags)\/.+)\n/gm;

/** The branches and tags in a `packed-refs`, with the ids of their objects. */
export function refsIn(bytes: Uint8Array): Map<string, string> {
  return new Map(new TextDecoder().decode(bytes).matchAll(PACKED_REF).map(([, id, ref]) => [ref, id]));
}

/**
 * The refs that are new in a `packed-refs`, or have another value than in its previous version. git ignores such a value if a file
 * has the ref's name, so it is lost if another node has written that file meanwhile.
 */
export function newlyPacked(before: Uint8Array, after: Uint8Array): [ref: string, id: string][] {
  const earlier = refsIn(before);
  return [...refsIn(after)].filter(([ref, id]) => earlier.get(ref) !== id && isPlainPath(ref));
}

/** The name under which a hidden value of a ref is kept. It depends only on these two, so all who find the value write one file. */
export function conflictRef(ref: string, id: string): string {
  return `${ref}.conflict-${id.slice(0, 8)}-${id.slice(8, 16)}`;
}

function isPlainPath(ref: string): boolean {
  return !ref.includes("\0") && ref.split("/").every((name) => name !== "" && !name.startsWith("."));
}
