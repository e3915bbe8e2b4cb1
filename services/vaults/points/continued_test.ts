import assert from "node:assert/strict";
import { lstatSync, readdirSync } from "node:fs";
import { localSide } from "../../../9p/client/copy/local_side.ts";
import type { CopySide } from "../../../9p/client/copy/side.ts";
import { S } from "../../../9p/qid.ts";
import { NineError } from "../../../os/mod.ts";
import { type Entry, packEntry, unpackEntry } from "../archive/entry.ts";
import { World } from "../exchange/testing/vaults.ts";
import { extractPoint } from "./extract.ts";
import { reading } from "./testing/points.ts";

const CHANGES = ["make", "link", "rename", "remove", "change", "setXattr"];

/** A disk that is full from its `failing`th change on. It keeps the attributes of its files by their inodes. */
function disk(attributes: Map<number, object>, failing = Infinity): CopySide {
  const side = localSide();
  let count = 0;
  const counted = (target) => {
    for (const name of CHANGES.filter((name) => name in target)) {
      const call = target[name].bind(target);
      target[name] = (...args) =>
        ++count >= failing ? Promise.reject(new NineError("ENOSPC", "The disk is full")) : call(...args);
    }
    return target;
  };
  async function file(path: string) {
    const { ino, mode } = lstatSync(path);
    const note = (more: object) => void attributes.set(ino, { ...attributes.get(ino), ...more });
    return counted(Object.assign(await side.file(path), {
      async change({ atime: _, ...change }) {
        note(change);
        if (change.mode !== undefined && (mode & S.IFMT) !== S.IFLNK) await Deno.chmod(path, change.mode);
      },
      setXattr: (name: string) => Promise.resolve(note({ [name]: true })),
    }));
  }
  return counted({ ...side, file, diskFreeBytes: () => Promise.resolve(0) });
}

Deno.test("a restore that is interrupted at any change, and continued, gives the tree of a whole one", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.write("page", "text");
  await copy.update();
  await reading(world, async (points, [point]) => {
    const page = unpackEntry((await points.entries(point, ["/page"])).get("/page")!);
    const entry = (more: Partial<Entry>) =>
      packEntry({ ...page, uid: "uid:1000", xattrs: new Map([["user.tag", new Uint8Array(1)]]), ...more });
    const other = (mode: number, target = "") => entry({ mode, target, size: 0, content: null });
    const parents = new Map([
      ["/old", other(S.IFDIR | 0o777)],
      ["/old/srv", other(S.IFDIR | 0o551)],
      ["/old/srv/www", other(S.IFDIR | 0o750)],
    ]);
    const entries = new Map([
      ["/old/srv/www/site", other(S.IFDIR | 0o755)],
      ["/old/srv/www/site/a", entry({ link: "1" })],
      ["/old/srv/www/site/b", entry({ link: "1" })],
      ["/old/srv/www/site/link", other(S.IFLNK | 0o777, "a")],
    ]);

    async function restored(failing?: number): Promise<{ tree: unknown[]; wasInterrupted: boolean }> {
      const folder = Deno.makeTempDirSync({ dir: world.root });
      Deno.mkdirSync(`${folder}/old`, { mode: 0o555 });
      const attributes = new Map<number, object>();
      const extract = (side: CopySide) =>
        extractPoint(points, entries, {
          side,
          folder,
          parents,
          trust: { isForeign: false, hasRights: true, hasOtherWriters: false },
          signal: new AbortController().signal,
          onProgress() {},
        });
      const wasInterrupted = await extract(disk(attributes, failing)).then(() => false, () => true);
      if (wasInterrupted) assert.deepEqual((await extract(disk(attributes))).failures, []);
      const tree = readdirSync(folder, { recursive: true }).sort().map((path) => {
        const { ino, mode, nlink } = lstatSync(`${folder}/${path}`);
        // So that the test can remove it.
        if ((mode & S.IFMT) === S.IFDIR) Deno.chmodSync(`${folder}/${path}`, 0o700);
        return [path, mode, nlink, attributes.get(ino)];
      });
      return { tree, wasInterrupted };
    }

    const whole = await restored();
    assert.deepEqual(whole.tree.slice(0, 3).map(([, mode]) => mode & 0o777), [0o555, 0o551, 0o750]);
    for (let failing = 1;; failing++) {
      const { tree, wasInterrupted } = await restored(failing);
      assert.deepEqual(tree, whole.tree, `interrupted at change ${failing}`);
      if (!wasInterrupted) break;
    }
  });
});
