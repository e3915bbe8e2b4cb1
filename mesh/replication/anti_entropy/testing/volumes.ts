import assert from "node:assert/strict";
import { copyFolder } from "../../../../state/testing/folder_exchange.ts";
import { VolumeStore, type VolumeStoreOptions } from "../../../../state/volume/mod.ts";
import { verify } from "../../../../state/worker/mod.ts";
import { AntiEntropy, type AntiEntropyOptions } from "../anti_entropy.ts";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { createFile } from "../../../../state/testing/create_file.ts";

const ROOT_INO = 1;
const now = () => ({ sec: Math.floor(Date.now() / 1000), nsec: 0 });

/** Creates or overwrites a file in the root, and closes it. */
export function put(store: VolumeStore, name: string, contents: string | Uint8Array): void {
  const bytes = typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
  const there = store.index.edge(ROOT_INO, name);
  const ino = there?.ino ?? createFile(store, name, now());
  store.append({ kind: "write", by: "me", time: now(), ino, offset: 0, bytes });
  store.append({ kind: "settle", by: "me", time: now(), ino });
}

export function get(store: VolumeStore, name: string): string | undefined {
  const edge = store.index.edge(ROOT_INO, name);
  const row = edge && store.index.node(edge.ino);
  if (row === undefined) return undefined;
  const bytes = new Uint8Array(row.size);
  if (row.content) store.openContent(row.content).read(0, bytes);
  return new TextDecoder().decode(bytes);
}

export const names = (store: VolumeStore): string[] =>
  store.index.list(ROOT_INO, 0, 100_000).map(({ name }) => name).sort();

/** A member's key. */
export const keyOf = (number: number): string => number.toString(16).padStart(16, "0").padEnd(64, "0");

export interface Node {
  readonly store: VolumeStore;
  readonly copies: AntiEntropy;
  readonly troubles: string[];
}

/** Opens the node with that number, counted from 1. */
export async function openNode(
  folder: string,
  number: number,
  options: VolumeStoreOptions = {},
  more: Partial<AntiEntropyOptions> = {},
): Promise<Node> {
  const errors: string[] = [];
  const store = await VolumeStore.open(folder, options);
  const copies = new AntiEntropy({
    store,
    self: { key: keyOf(number), name: `node${number}` },
    ...more,
    onError: (peer, reason) => errors.push(`${peer.name}: ${reason}`),
  });
  return { store, copies, troubles: errors };
}

/** Runs `act` with `count` replicas of one volume, each on its own node. */
export async function withNodes(
  count: number,
  act: (nodes: Node[], folders: string[]) => Promise<void>,
  options: VolumeStoreOptions = {},
  more: Partial<AntiEntropyOptions> = {},
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-equal-copies-" });
  const folders = Array.from({ length: count }, (_, i) => `${folder}/${i}`);
  try {
    Deno.mkdirSync(folders[0]);
    const first = await VolumeStore.open(folders[0]);
    put(first, "shared", "by the first");
    await first.caughtUp();
    await first.close();
    for (const each of folders.slice(1)) copyFolder(folders[0], each);
    const nodes: Node[] = [];
    for (const [i, each] of folders.entries()) nodes.push(await openNode(each, i + 1, options, more));
    try {
      await act(nodes, folders);
    } finally {
      for (const { copies } of nodes) copies[Symbol.dispose]();
      for (const { store } of nodes) await store.close();
    }
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Connects two nodes. Returns the function that cuts the connection. */
export function connect(nodes: readonly Node[], a: number, b: number): () => void {
  const [one, other] = duplexPair();
  const peer = (i: number) => ({ key: keyOf(i + 1), name: `node${i + 1}` });
  void nodes[a].copies.meet(peer(b), one);
  void nodes[b].copies.meet(peer(a), other);
  return () => one.close();
}
