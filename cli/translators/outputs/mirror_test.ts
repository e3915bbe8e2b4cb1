import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readdirSync } from "node:fs";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { Mirror, type MirrorReport } from "./mirror.ts";
import { untilSettled } from "./settle.ts";
import { Journal } from "./mirror_record.ts";

/** An output whose text is null fails. */
async function pass(
  folder: string,
  outputs: Record<string, string | null>,
  top = "/site",
): Promise<MirrorReport> {
  const mirror = new Mirror(folder, top);
  const report = mirror.begin(Object.keys(outputs).map((name) => `${top}/${name}`), []);
  for (const [name, text] of Object.entries(outputs)) {
    if (text !== null) await mirror.update(`${top}/${name}`, undefined, [Buffer.from(text)]);
  }
  mirror.end();
  return report;
}

const namesIn = (folder: string) => readdirSync(folder, { recursive: true }).sort().slice(1);

Deno.test("Mirror writes what has changed, and keeps the copies of failed outputs", () =>
  inFolder(async (folder) => {
    await pass(folder, { a: "1", b: "1", "c/d": "1", "e/f": "1" });
    assert.deepEqual(await pass(folder, { a: "1", b: "2", c: null }), { written: 1, removed: 1, kept: [] });
    assert.deepEqual(namesIn(folder), ["a", "b", "c", "c/d"]);
    Deno.writeTextFileSync(`${folder}/a`, "damaged");
    assert.equal((await pass(folder, { a: "1", "b/now": "2", c: "a file" })).written, 3);
    assert.deepEqual(namesIn(folder), ["a", "b", "b/now", "c"]);
  }));

Deno.test("Mirror leaves other people's files alone", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/mine`, "1");
    await pass(folder, { other: "1" }, "/docs");
    await pass(folder, { mine: "1", edited: "1" });
    await assert.rejects(pass(folder, { mine: "2", edited: "1" }), { code: "EEXIST" });
    Deno.writeTextFileSync(`${folder}/edited`, "by hand");
    assert.deepEqual((await pass(folder, {})).kept, [`${folder}/edited`]);
    await assert.rejects(pass(folder, { "../outside": "1" }), { code: "EINVAL" });
    assert.deepEqual(namesIn(folder), ["edited", "mine", "other"]);
  }));

Deno.test("Mirror neither replaces nor removes another project's copy", () =>
  inFolder(async (folder) => {
    await pass(folder, { page: "1" });
    for (const page of ["1", "2"]) await assert.rejects(pass(folder, { page }, "/other"), { code: "EEXIST" });
    await pass(folder, {}, "/other");
    assert.equal(Deno.readTextFileSync(`${folder}/page`), "1");
  }));

Deno.test("Mirror copies one output by itself and with its directory in turn", () =>
  inFolder(async (folder) => {
    await pass(folder, { page: "1" });
    const single = new Mirror(folder, "/site/page");
    single.begin(["/site/page"], []);
    await single.update("/site/page", undefined, [Buffer.from("2")]);
    single.end();
    assert.equal((await pass(folder, { page: "3" })).written, 1);
  }));

Deno.test("Mirror owns exactly the files that an interrupted pass has written", () =>
  inFolder(async (folder) => {
    await pass(folder, { changed: "1" });
    const interrupted = new Mirror(folder, "/site");
    interrupted.begin(["/site/changed", "/site/new", "/site/mine"], []);
    for (const name of ["changed", "new"]) {
      await interrupted.update(`/site/${name}`, undefined, [Buffer.from("2")]);
    }
    const journal = new Journal(folder);
    journal.add({ temporary: ".lux9-0-1", pid: 0 });
    journal.close();
    for (const name of ["mine", ".lux9-0-1"]) Deno.writeTextFileSync(`${folder}/${name}`, "other");
    await assert.rejects(pass(folder, { mine: "2" }), { code: "EEXIST" });
    await pass(folder, {});
    assert.deepEqual(namesIn(folder), ["mine"]);
  }));

Deno.test("Mirror reports what a renamed project has left, until it is removed", () =>
  inFolder(async (folder) => {
    await pass(folder, { unrelated: "1" }, "/docs");
    await pass(folder, { index: "1", deleted: "1" });
    await assert.rejects(pass(folder, { index: "2" }, "/renamed"), /renamed, remove/);
    Deno.removeSync(`${folder}/index`);
    await pass(folder, { index: "2" }, "/renamed");
    const mirror = new Mirror(folder, "/renamed");
    mirror.begin(["/renamed/index"], []);
    assert.deepEqual(mirror.leftovers(), [`${folder}/deleted`]);
    Deno.removeSync(`${folder}/deleted`);
    assert.deepEqual(mirror.leftovers(), []);
  }));

Deno.test("a long pass is repeated until it changes no copy", async () => {
  async function run(passMs: number, writes: number[]) {
    let passes = 0;
    const pass = () => {
      const written = writes[passes++];
      const counts = { outputs: 9, computed: written, cached: 9 - written, bytes: 0 };
      return Promise.resolve(
        { ...counts, nodes: {}, failed: [], notes: [], mirror: { written, removed: 0 } } as never,
      );
    };
    const { report, isSettled } = await untilSettled(pass, () => passes * passMs);
    return { passes, written: report.mirror!.written, isSettled };
  }
  assert.deepEqual(await run(100, [9]), { passes: 1, written: 9, isSettled: true });
  assert.deepEqual(await run(5000, [9, 4, 0]), { passes: 3, written: 13, isSettled: true });
  assert.deepEqual(await run(5000, [9, 4, 1]), { passes: 3, written: 14, isSettled: false });
});
