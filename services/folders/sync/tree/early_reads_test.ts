import assert from "node:assert/strict";
import type { Entry, Loaded } from "../types.ts";
import { EarlyReads } from "./early_reads.ts";

function treeOf(sizes: Record<string, number>) {
  const read: string[] = [];
  const entries = Object.entries(sizes).map(([name, size]) =>
    [name, { kind: "file", size } as Entry] as const
  );
  const load = (dir: string, names: readonly string[]) => {
    read.push(...names.map((name) => `${dir}/${name}`));
    return Promise.resolve(
      names.map((name) => name === "awaited" ? { errno: 11, message: "" } : { entry: {} } as Loaded),
    );
  };
  return { read, list: () => Promise.resolve(new Map(entries)), load };
}

Deno.test("an early read leaves out ignored files, failures, and what exceeds a megabyte", async () => {
  const tree = treeOf({ a: 600_000, "ignored.o": 1, awaited: 1, b: 400_000, c: 100_000 });
  const early = new EarlyReads(tree);
  early.start("src", (name) => name.endsWith(".o"));
  const { listed, loaded } = (await early.take("src"))!;
  assert.deepEqual([listed.size, [...loaded.keys()]], [5, ["a", "b"]]);
  assert.deepEqual(tree.read, ["src/a", "src/awaited", "src/b"]);
});

Deno.test("a directory with rules of its own is only listed", async () => {
  const tree = treeOf({ a: 1, ".lux9ignore": 1 });
  const early = new EarlyReads(tree);
  early.start("src", () => false);
  assert.deepEqual([(await early.take("src"))!.listed.size, tree.read], [2, []]);
});

Deno.test("at most 16 directories wait in memory", async () => {
  const tree = treeOf({ a: 1 });
  const early = new EarlyReads(tree);
  const dirs = Array.from({ length: 40 }, (_, i) => `d${i}`);
  for (const dir of dirs) early.start(dir, () => false);
  await Promise.all(dirs.map((dir) => early.take(dir)));
  assert.deepEqual(tree.read.length, 16);
});
