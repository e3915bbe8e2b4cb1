/** `lux9 compute` of thumbnails after one photo has changed, next to make. The photos are tiny, since only the changed one is read. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { Tree } from "../../../9p/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { untilIdle } from "../idle.ts";
import { publish, Samples } from "../report.ts";

const PHOTOS_IN_FOLDER = 100;
const PHOTO_WIDTH = 32;
const MAKEFILE = `all: $(patsubst photos/%,thumbs/%,$(wildcard photos/*/*.jpg))
thumbs/%.jpg: photos/%.jpg
\tdjpeg $< | cjpeg >$@
`;

const { values } = parseArgs({
  options: { photos: { type: "string", default: "1000,10000" }, rounds: { type: "string", default: "3" } },
});
const launcher = await bundledLauncher();
const samples = new Samples(["Lux9", "make"]);
for (const count of values.photos.split(",")) {
  await inFolder((folder) => compare(`${folder}/album`, Number(count)));
}
await publish("bench make", samples.table("seconds"));

async function compare(folder: string, count: number): Promise<void> {
  await using node = await TestNode.start({ data: "volume", launcher });
  await using tree = await Tree.dial(node.socket);
  const lux9 = (...words: string[]) =>
    mustRun(launcher, ["--home", node.home, ...words], { timeoutMs: 600_000 });
  const runs = async () => JSON.parse(await tree.readText("/translators/built-in/thumbnail/stats.json")).runs;
  const photo = await writePhotos(`${folder}/photos`, count, PHOTO_WIDTH);
  await lux9("put", "-r", folder, "/data/");
  await tree.writeFile("/data/album/thumbs.fn", "each: photos/**/*.jpg\npipe: thumbnail\n");
  await lux9("compute", "/data/album/thumbs");
  await Deno.writeTextFile(`${folder}/Makefile`, MAKEFILE);
  await sh('cp -r "$1/photos" "$1/thumbs"', folder);
  const row = `one changed photo of ${count.toLocaleString("en")}`;
  for (let round = 0; round < Number(values.rounds); round++) {
    const changed = unique(photo);
    const before = await runs();
    await tree.writeFile(`/data/album/photos/${nameOf(round)}`, changed);
    await untilIdle(node.pid);
    await Deno.writeFile(`${folder}/photos/${nameOf(round)}`, changed);
    await samples.time(row, "Lux9", () => lux9("compute", "/data/album/thumbs"));
    await samples.time(
      row,
      "make",
      async () => assert.equal(await sh('make -C "$1" | grep -c ^djpeg', folder), "1"),
    );
    assert.equal(await runs() - before, 1);
  }
}

/** Returns the picture that all of them show. */
async function writePhotos(folder: string, count: number, width: number): Promise<Uint8Array> {
  await Deno.mkdir(folder, { recursive: true });
  const height = width * 3 / 4;
  // Waves with some noise compress about as a photo does.
  const pixels = randomBytes(width * height * 3).map((noise, i) =>
    110 + 50 * Math.sin(i / 3 % width / 40 + i % 3) + 50 * Math.sin(i / 3 / width / 30) + noise / 10
  );
  await Deno.writeFile(`${folder}.ppm`, Buffer.concat([Buffer.from(`P6 ${width} ${height} 255\n`), pixels]));
  await sh('cjpeg "$1.ppm" >"$1.jpg"', folder);
  const photo = await Deno.readFile(`${folder}.jpg`);
  for (let i = 0; i < count; i++) {
    if (i % PHOTOS_IN_FOLDER === 0) Deno.mkdirSync(`${folder}/${i / PHOTOS_IN_FOLDER}`);
    Deno.writeFileSync(`${folder}/${nameOf(i)}`, unique(photo));
  }
  return photo;
}

/** Decoders ignore bytes after the picture's end. */
function unique(photo: Uint8Array): Uint8Array {
  return Buffer.concat([photo, Buffer.from(crypto.randomUUID())]);
}

function nameOf(index: number): string {
  return `${Math.floor(index / PHOTOS_IN_FOLDER)}/${index}.jpg`;
}
