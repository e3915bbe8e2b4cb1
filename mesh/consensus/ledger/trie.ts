/**
 * An immutable map with a Merkle hash. Its shape follows from its keys alone, so equal maps have equal hashes. A change, the
 * hash after it and the difference to an earlier version each cost O(log n).
 */
import type { Crypto } from "../dag/mod.ts";

const LEAF_SIZE_MAX = 8;
const BITS = 4;
const DEPTH_MAX = 32 / BITS;

interface Item {
  readonly key: string;
  readonly value: unknown;
  hash: string | undefined;
}

/** A leaf has items, sorted by key. A branch has children. */
export interface Trie {
  readonly size: number;
  readonly items: readonly Item[];
  readonly children: readonly Trie[] | undefined;
  hash: string | undefined;
}

export const EMPTY: Trie = { size: 0, items: [], children: undefined, hash: "" };

export function get(trie: Trie, key: string): unknown {
  for (let code = trie.children ? fnv(key) : 0; trie.children; code >>>= BITS) {
    trie = trie.children[code % 2 ** BITS];
  }
  for (const item of trie.items) if (item.key === key) return item.value;
}

/** An undefined value removes the key. */
export function set(trie: Trie, key: string, value: unknown, depth = 0): Trie {
  if (!trie.children) {
    const items = trie.items.filter((item) => item.key !== key);
    const at = items.findLastIndex((item) => item.key < key) + 1;
    if (value !== undefined) items.splice(at, 0, { key, value, hash: undefined });
    return build(items, depth);
  }
  const at = indexOf(key, depth);
  const child = set(trie.children[at], key, value, depth + 1);
  const size = trie.size - trie.children[at].size + child.size;
  const next = { size, items: EMPTY.items, children: trie.children.with(at, child), hash: undefined };
  return size > LEAF_SIZE_MAX ? next : build(itemsOf(next).sort((a, b) => a.key < b.key ? -1 : 1), depth);
}

export function hashOf(trie: Trie, crypto: Crypto): string {
  if (trie.hash !== undefined) return trie.hash;
  let text = trie.children ? "branch" : "leaf";
  for (const child of trie.children ?? []) text += ` ${hashOf(child, crypto)}`;
  for (const item of trie.items) {
    text += ` ${item.hash ??= crypto.hash(JSON.stringify([item.key, item.value]))}`;
  }
  return trie.hash = crypto.hash(text);
}

export function itemsOf(trie: Trie, into: Item[] = []): Item[] {
  for (const item of trie.items) into.push(item);
  for (const child of trie.children ?? []) itemsOf(child, into);
  return into;
}

/** Reports each key that was set between two versions, with undefined for a removed one. */
export function difference(from: Trie, to: Trie, tell: (key: string, value: unknown) => void): void {
  if (from === to) return;
  if (from.children && to.children) {
    return to.children.forEach((child, at) => difference(from.children![at], child, tell));
  }
  const before = itemsOf(from);
  const after = itemsOf(to);
  for (const item of after) if (!before.includes(item)) tell(item.key, item.value);
  for (const { key } of before) if (!after.some((item) => item.key === key)) tell(key, undefined);
}

/** FNV-1a, 32 bits. It only spreads keys: collisions cost time, and change no result. */
export function fnv(text: string): number {
  let code = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) code = Math.imul(code ^ text.charCodeAt(i), 0x01000193);
  return (code ^ code >>> 16) >>> 0;
}

function build(items: readonly Item[], depth: number): Trie {
  const size = items.length;
  if (size === 0) return EMPTY;
  if (size <= LEAF_SIZE_MAX || depth === DEPTH_MAX) {
    return { size, items, children: undefined, hash: undefined };
  }
  const groups = Array.from({ length: 2 ** BITS }, (): Item[] => []);
  for (const item of items) groups[indexOf(item.key, depth)].push(item);
  return {
    size,
    items: EMPTY.items,
    children: groups.map((group) => build(group, depth + 1)),
    hash: undefined,
  };
}

function indexOf(key: string, depth: number): number {
  return (fnv(key) >>> depth * BITS) % 2 ** BITS;
}
