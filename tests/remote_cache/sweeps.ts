/** Trees in the far node's host folder, and programs that go through them as they would through a mount. */
import assert from "node:assert/strict";
import { O, Qt, type RemoteFile, type Tree } from "../../9p/mod.ts";
import type { World } from "./world.ts";

/** Each file holds its own name, so a reader can tell whether it got the right bytes. */
export function plant(
  world: World,
  path: string,
  fanOut: readonly number[],
  files: number,
  size = 4000,
): void {
  const folder = `${world.folder}${path}`;
  Deno.mkdirSync(folder, { recursive: true });
  for (let i = 0; i < (fanOut[0] ?? 0); i++) plant(world, `${path}/d${i}`, fanOut.slice(1), files, size);
  for (let i = 0; i < (fanOut.length === 0 ? files : 0); i++) {
    Deno.writeTextFileSync(`${folder}/f${i}`, `f${i}`.padEnd(size));
  }
}

export async function namesIn(tree: Tree, path: string): Promise<string[]> {
  return (await Array.fromAsync(tree.list(path))).map(({ name }) => name).sort();
}

/** `grep -r` for the files that `reads` takes, and `ls -lR` for the others. It skips `node_modules`. Returns the number of files. */
export async function sweep(dir: RemoteFile, reads: (name: string) => boolean = () => true): Promise<number> {
  const listing = await dir.clone();
  await listing.open(O.RDONLY);
  const entries = await Array.fromAsync(listing.list());
  await listing.close();
  let files = 0;
  for (const { name, qid } of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
    if (name === "node_modules") continue;
    const file = await dir.walk([name]);
    await file.getattr();
    if (qid.type & Qt.DIR) files += await sweep(file, reads);
    else files++;
    if (!(qid.type & Qt.DIR) && reads(name)) {
      await file.open(O.RDONLY);
      assert.equal(new TextDecoder().decode(await file.readBytes(0, 65_536)).trim(), name);
    }
    await file.close();
  }
  return files;
}

/** The round trips of some work with a cold cache, and all bytes that it causes. */
export async function costOf(
  world: World,
  allowsStale: boolean,
  work: (tree: Tree) => Promise<unknown>,
): Promise<{ trips: number; bytes: number }> {
  const tree = await (allowsStale ? world.staleMount() : world.client(world.near));
  world.cut();
  await world.reconnected(tree);
  await world.run(tree.stat("/n/far/host"));
  const { bytes } = world;
  const trips = await world.roundTrips(() => work(tree));
  await world.pass(500);
  return { trips, bytes: world.bytes - bytes };
}
