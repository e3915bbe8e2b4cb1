/** A bucket bills each download, so the readers of a vault are judged by counting. The figures are printed. */
import assert from "node:assert/strict";
import { localSide } from "../../9p/client/copy/local_side.ts";
import { PointReader } from "../../services/vaults/browse/point_reader.ts";
import { sealedFiles } from "../../services/vaults/browse/sealed_files.ts";
import { BucketStore } from "../../services/vaults/bucket/bucket_store.ts";
import { restore } from "../../services/vaults/exchange/mod.ts";
import { FOLDER, World } from "../../services/vaults/exchange/testing/vaults.ts";
import { extractPoint } from "../../services/vaults/points/mod.ts";
import { reading } from "../../services/vaults/points/testing/points.ts";
import { Random } from "../judge/random.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { noise } from "../support/noise.ts";
import { MemoryS3 } from "./memory_s3.ts";

const NEVER = new AbortController().signal;
/** They fill more packs than a reader keeps in memory. */
const FILES = 500;
const UPDATES = 60;

for (const kind of ["disk", "bucket"]) {
  Deno.test(`the readers of a vault on a ${kind} fetch no more than they must`, async (t) => {
    await using world = new World();
    const bucket = new MemoryS3();
    const connect = kind === "disk"
      ? world.connect
      : () => new BucketStore(bucket.client("alpha"), NEVER, () => {});
    let fetched: { name: string; bytes: number }[] = [];
    world.connect = () => {
      const store = connect();
      const get = store.get.bind(store);
      return Object.assign(store, {
        async get(name: string) {
          const bytes = await get(name);
          if (!name.includes(".")) fetched.push({ name, bytes: bytes?.length ?? 0 });
          return bytes;
        },
      });
    };
    const random = new Random(1);
    const alpha = await world.copy();
    const files = new Map<string, Uint8Array>();
    let seed = 0;
    async function write(i: number): Promise<void> {
      files.set(
        `f${i}`,
        noise(i % 3 === 0 ? 2000 + random.below(9000) : 100_000 + random.below(400_000), ++seed),
      );
      await alpha.write(`f${i}`, files.get(`f${i}`)!);
    }

    /** Returns the most fetches of one object, and the fetched bytes as a multiple of the vault's. */
    async function counted(what: string, act: () => Promise<void>): Promise<{ most: number; times: number }> {
      fetched = [];
      await act();
      const sizes = kind === "disk"
        ? world.files().map((path) => Deno.statSync(path).size)
        : [...bucket.objects.values()].map(({ bytes }) => bytes.length);
      const times = fetched.reduce((sum, { bytes }) => sum + bytes, 0) / sizes.reduce((a, b) => a + b);
      const most = Math.max(...Map.groupBy(fetched, ({ name }) => name).values().map(({ length }) => length));
      console.log(`${what}: ${times.toFixed(2)} of the vault's bytes, and no object more than ${most} times`);
      return { most, times };
    }

    async function toFolder(): Promise<void> {
      const folder = Deno.makeTempDirSync({ dir: world.root });
      await reading(
        world,
        async (points, all) =>
          extractPoint(points, await points.entries(all.at(-1)!, [""]), {
            side: localSide(),
            folder,
            trust: { isForeign: false, hasRights: true, hasOtherWriters: false },
            signal: NEVER,
            onProgress() {},
          }),
      );
      for (const [name, bytes] of files) assertBytes(Deno.readFileSync(`${folder}/${name}`), bytes);
    }

    async function toVolume(): Promise<void> {
      const into = world.path();
      await world.locked(
        "read",
        (store) => restore({ opener: { paperKey: world.paperKey }, into, readsAll: false }, store),
      );
      const copy = await world.copy(into);
      for (const [name, bytes] of files) assertBytes(await copy.read(name), bytes);
    }

    /** As `cp -r` does from a mount, whose listings are in the order of a hash. */
    async function browse(): Promise<void> {
      const sealed = sealedFiles(async () => {
        const store = world.connect();
        await store.lock(FOLDER, "peek");
        return store;
      });
      const reader = new PointReader({
        ...sealed,
        access: () => Promise.resolve({ paperKey: world.paperKey }),
        scratch: () => Deno.makeTempDir({ dir: world.root }),
      });
      const latest = (await reader.child({ path: "" }, "latest", NEVER))!;
      const shuffled = [...files].map((file) => ({ file, at: random.below(1e9) })).sort((a, b) =>
        a.at - b.at
      );
      for (const { file: [name, bytes] } of shuffled) {
        const { entry } = (await reader.child(latest, name, NEVER))!;
        assertBytes(await reader.read(entry.content!, 0, entry.size, NEVER), bytes);
      }
      await reader.close();
    }

    async function judge(isFresh: boolean): Promise<void> {
      assert.equal((await counted("to a folder", toFolder)).most, 1);
      // The changes since the checkpoint are replayed one by one, and may return to a pack.
      const { most, times } = await counted("to a volume", toVolume);
      assert.ok(isFresh ? most === 1 : times < 2);
      assert.ok((await counted("from a mount", browse)).times <= 2);
    }

    for (let i = 0; i < FILES; i++) await write(i);
    await alpha.update();
    await t.step("when it is fresh", () => judge(true));

    for (let update = 0; update < UPDATES; update++) {
      for (let i = 0; i < 5; i++) await write(random.below(FILES));
      await alpha.update();
    }
    await t.step(`after ${UPDATES} updates`, () => judge(false));
  });
}
