/**
 * A folder that becomes thin, has files replaced and removed, and becomes ordinary, for strace to look at:
 * `recorded_thin.ts FOLDER SEED`. It makes the calls of the folder's engine, whose own system calls the trace cannot follow.
 * It never syncs a file's contents, so the volume has to.
 */
import * as fs from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { ROOT_INO } from "../../state/store/mod.ts";
import { Random } from "../fuzz/random.ts";
import { noise } from "../support/noise.ts";
import { SMALL } from "./volume_load.ts";
import { startVolumeNode } from "./volume_node.ts";

export const PHOTOS = [0, 1, 2, 3, 4];

/** The last two are duplicates. */
export function photo(number: number): Uint8Array {
  return noise(1_100_000, Math.min(number, 3));
}

async function record(top: string, random: Random): Promise<void> {
  const node = await startVolumeNode(`${top}/volume`, SMALL);
  const { store, store: { thin } } = node;
  const tree = await Tree.dial(node.address, { uname: "root" });
  const folder = `${top}/photos`;
  const { signal } = new AbortController();
  const syncNames = () => fs.fsyncSync(fs.openSync(folder, "r"));
  const inoOf = (dir: number, name: string) => store.index.edge(dir, name)!.ino;
  const dir = inoOf(ROOT_INO, "photos");
  const contentOf = (path: string) => store.index.node(inoOf(dir, path))!.content!;
  for (const i of PHOTOS) fs.writeSync(fs.openSync(`${folder}/${i}`, "w"), photo(i), 0, undefined, 0);
  syncNames();

  const root = (await thin.attach(folder, dir, true, signal))!;
  for (const path of PHOTOS.map(String)) {
    await thin.refer([{
      root,
      path,
      stamp: "",
      content: contentOf(path),
      isStoredTwice: false,
      mayFreeCopy: true,
    }], signal);
    await thin.compact();
  }
  for (const path of PHOTOS.map(String).filter(() => !random.once(4))) {
    if (random.once(2)) await tree.setattr(`/data/photos/${path}`, { size: 1000 });
    else await tree.remove(`/data/photos/${path}`);
    await store.caughtUp();
    // With a second name, the old version is copied and not linked.
    if (random.once(3)) fs.linkSync(`${folder}/${path}`, `${folder}/${path}-link`);
    await thin.keep(root, path, undefined, signal);
    fs.unlinkSync(`${folder}/${path}`);
    syncNames();
    await thin.run("forget", [store.index.thin.filesAt(root, path).map(({ number }) => number)]);
    if (random.once(2)) await store.collect();
  }
  await thin.detach(root, signal);
  for (const name of fs.readdirSync(folder)) fs.unlinkSync(`${folder}/${name}`);
  syncNames();
  await node.close();
}

if (import.meta.main) {
  await record(Deno.args[0], new Random(Number(Deno.args[1])));
  Deno.exit(0);
}
