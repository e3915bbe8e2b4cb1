import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { hash } from "node:crypto";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { Result, ResultCache } from "./mod.ts";

function resultOf(text: string): Result {
  const bytes = new TextEncoder().encode(text);
  const about = { hash: hash("sha256", bytes), size: bytes.length, fuel: 0, wallUs: 1, memoryBytes: 2 };
  return new Result(hash("sha256", `the key of ${text}`), about, "", bytes);
}

const RESULTS = ["one", "two", ""].map(resultOf);
const namesIn = (folder: string) => Array.from(Deno.readDirSync(folder), ({ name }) => name);

/** Counts the results that a new cache has in this folder. Each must be right. */
async function countFound(folder: string): Promise<number> {
  const cache = new ResultCache(folder);
  let count = 0;
  for (const { key, bytes } of RESULTS) {
    const found = await cache.get(key);
    if (!found) continue;
    deepStrictEqual(found.bytes, bytes);
    count++;
  }
  return count;
}

Deno.test("A batch's results share a file, which gives no wrong one if it is cut or changed at any byte", () =>
  inFolder(async (folder) => {
    const cache = new ResultCache(folder);
    cache.putAll(RESULTS, "ann");
    await cache.close();
    const [name, ...others] = namesIn(folder);
    deepStrictEqual([others, await countFound(folder)], [[], 3]);
    const path = `${folder}/${name}`;
    const whole = Deno.readFileSync(path);
    for (let at = 0; at < whole.length; at++) {
      Deno.writeFileSync(path, whole.subarray(0, at));
      deepStrictEqual([await countFound(folder), namesIn(folder)], [0, []]);
      Deno.writeFileSync(path, whole.with(at, whole[at] ^ 1));
      await countFound(folder);
    }
  }));

Deno.test("A result that is made again takes the place of its damaged copy in a pack", () =>
  inFolder(async (folder) => {
    const first = new ResultCache(folder);
    first.putAll(RESULTS, "ann");
    await first.close();
    const path = `${folder}/${namesIn(folder)[0]}`;
    Deno.writeFileSync(path, Deno.readFileSync(path).with(0, 0));
    const second = new ResultCache(folder);
    strictEqual(await second.get(RESULTS[0].key), undefined);
    second.putAll(RESULTS, "ann");
    await second.close();
    strictEqual(await countFound(folder), 3);
  }));

Deno.test("A pack counts in full until its last result is evicted", () =>
  inFolder(async (folder) => {
    const cache = new ResultCache(folder, { filesMax: 3 });
    cache.putAll(RESULTS, "ann");
    const packBytes = cache.bytes;
    const later = ["a", "b", "c"].map(resultOf);
    cache.putAll(later.slice(0, 2), "ann");
    await cache.close();
    ok(cache.bytes > packBytes);
    strictEqual(namesIn(folder).length, 2);
    cache.putAll(later, "ann");
    await cache.close();
    ok(cache.bytes < packBytes);
    strictEqual(namesIn(folder).length, 2);
  }));
