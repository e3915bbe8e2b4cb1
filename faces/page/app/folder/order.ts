interface Sortable {
  readonly path: string;
  readonly type: string;
  readonly size: number;
  readonly modified: string;
}
type Compare = (a: Sortable, b: Sortable) => number;

const { compare } = new Intl.Collator(undefined, { numeric: true });
const byName: Compare = (a, b) => compare(a.path, b.path);
const byDate: Compare = (a, b) => Date.parse(a.modified) - Date.parse(b.modified);
/** A folder's own size says nothing of its contents. */
const bySize: Compare = (a, b) => a.type === "directory" ? 0 : a.size - b.size;

export const ORDERS = {
  "Name": byName,
  "Name, reversed": (a, b) => byName(b, a),
  "Newest first": (a, b) => byDate(b, a),
  "Oldest first": byDate,
  "Largest first": (a, b) => bySize(b, a),
  "Smallest first": bySize,
} satisfies Record<string, Compare>;

export type Order = keyof typeof ORDERS;

/** Folders come first in every order. */
export function sorted<Entry extends Sortable>(entries: readonly Entry[], order: Order): Entry[] {
  return entries.toSorted((a, b) =>
    Number(b.type === "directory") - Number(a.type === "directory") || ORDERS[order](a, b) || byName(a, b)
  );
}
