/** The limits that refuse nothing: just above each, the oldest entry goes, or the reader learns that there is more. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { type Channel, Channels } from "../../../cli/deploy/channels.ts";
import { withinRoom } from "../../../faces/sandbox/resolver_files.ts";
import { RefusedTexts } from "../../../lib/saves/mod.ts";
import { MismatchNotes } from "../../../state/external/mismatch_notes.ts";
import { KeptVersions } from "../../../state/volume/space/kept_versions.ts";
import {
  ImageCache,
  IMAGES_BYTES_MAX,
  type ScriptImage,
} from "../../../translators/engine/guest/images/image_cache.ts";
import { reportGaps } from "../../../translators/sdk/script/gaps.ts";

const KIB = 1024;
const numbers = (count: number) => Array.from({ length: count }, (_, i) => i);
const tempFolder = () => mkdtempDisposableSync(`${tmpdir()}/lux9-`);

/** The channels that these pieces of text open, and the frames that are sent back. */
async function received(pieces: readonly string[]): Promise<{ opened: Channel[]; sent: string[] }> {
  const opened: Channel[] = [];
  const sent: string[] = [];
  const output = new WritableStream<Uint8Array>({ write: (bytes) => void sent.push(`${bytes}`) });
  const serve = (_: string, channel: Channel) => Promise.resolve(void opened.push(channel));
  const channels = new Channels(ReadableStream.from(pieces), output, 1, serve);
  await channels.ended;
  await channels.close();
  return { opened, sent };
}

Deno.test("deploy's tunnel refuses a channel too many, and ends at a line that is too long", async () => {
  const { opened, sent } = await received(numbers(257).map((i) => `open ${2 * i + 2} \n`));
  assert.deepEqual([opened.length, sent], [256, ["end 514 \n"]]);
  for (const over of [0, 1]) {
    const { opened } = await received(["x".repeat(96 * KIB + over), "\nopen 2 \n"]);
    assert.equal(opened.length, 1 - over);
  }
});

Deno.test("deploy's tunnel does not pass off a channel that has overflowed as complete", async () => {
  const full = ["open 2 \n", ...Array(256).fill(`data 2 ${Buffer.alloc(32 * KIB).toString("base64")}\n`)];
  const read = async (pieces: string[]) => new Response((await received(pieces)).opened[0].readable).bytes();
  assert.equal((await read(full)).length, 8 * KIB * KIB);
  await assert.rejects(read([...full, "data 2 AA==\n"]), /\b8388608\b/);
});

Deno.test("a sandbox gets the real hosts of a file that also blocks many", () => {
  const own = "127.0.0.1 localhost\n192.0.2.7 nas\n";
  const fitting = own.padStart(16 * KIB, "#\n");
  assert.equal(withinRoom(fitting), fitting);
  assert.equal(withinRoom(`#\n${"0.0.0.0 ads.invalid\n".repeat(KIB)}${own}`), own);
  assert.equal(withinRoom("192.0.2.7 nas.a\n".repeat(KIB + 1)).length, 16 * KIB);
});

Deno.test("the 101st refused text replaces the oldest, and its name and reason are cut", async () => {
  using folder = tempFolder();
  Deno.mkdirSync(`${folder.path}/ann`);
  for (const i of numbers(99)) Deno.writeTextFileSync(`${folder.path}/ann/0${100 + i}`, "");
  const texts = new RefusedTexts(folder.path, { shownAt: "kept", bytesMax: KIB });
  for (const over of [0, 1]) {
    await texts.keep(
      { user: "ann", file: "n".repeat(48 + over) + over },
      Uint8Array.of(1),
      "r".repeat(1000 + over),
    );
    const names = texts.names({ name: "ann", standing: "user" });
    assert.deepEqual([names.length, names[0]], [100, `0${100 + over}`]);
    assert.match(texts.reports()[0].text, /\. r{1000}\. .*-n{47}\d$/);
  }
});

Deno.test("a volume keeps the latest 100 versions that the user was told of", async () => {
  using folder = tempFolder();
  const earlier = numbers(100).map((seq) => ({ ino: 2, version: 1, seq: 99 - seq, timeMs: 0 }));
  Deno.writeTextFileSync(`${folder.path}/kept_versions.json`, JSON.stringify(earlier));
  await new KeptVersions(folder.path).add({ ino: 2, version: 1, seq: 100 }, 1);
  assert.deepEqual(
    new KeptVersions(folder.path).list(1).map(({ seq }) => seq),
    numbers(100).map((i) => 100 - i),
  );
});

Deno.test("notes of mismatches stop at 256 KiB, and go on once they are taken", () => {
  using folder = tempFolder();
  const notes = new MismatchNotes(folder.path, 1);
  const note = { path: "a", content: "", ctime: "" };
  for (const over of [0, 1]) {
    Deno.writeTextFileSync(`${folder.path}/mismatches-1`, "x".repeat(256 * KIB + over));
    notes.add(note);
    assert.equal(notes.take().length, 1 - over);
  }
  notes.add(note);
  assert.deepEqual(notes.take(), [note]);
});

Deno.test("the oldest image of a script is closed when there are too many, or too many bytes", () => {
  for (const sizes of [Array(32).fill(1), [1, IMAGES_BYTES_MAX - 1]]) {
    const cache = new ImageCache();
    const closed: number[] = [];
    for (const [i, size] of [...sizes, 1].entries()) {
      assert.equal(closed.length, 0);
      const image = { memory: { size, close: () => closed.push(i) } } as unknown as ScriptImage;
      cache.add({ key: `${i}`, reads: [], image });
    }
    assert.deepEqual([closed, cache.find("0", String)], [[0], undefined]);
  }
});

Deno.test("a build counts the packages with gaps that it does not name", () => {
  const report = (count: number) =>
    reportGaps(numbers(count).map((i) => ({ asker: `p${i}`, feature: "fs", isCertain: false })), undefined);
  assert.doesNotMatch(report(10), /more/);
  assert.match(report(11), /and 1 more/);
});
