/** `lux9 compute` of thumbnails: on one node and on two, and again after one change. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { ABSENT_XATTR } from "../../../9p/mod.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { until } from "../../support/slowness.ts";
import { untilIdle } from "../idle.ts";
import { median } from "../report.ts";

const PHOTOS_IN_FOLDER = 100;
const SYNC_MS_MAX = 120_000;
const MAKEFILE = `all: $(patsubst photos/%,thumbs/%,$(wildcard photos/*/*.jpg))
thumbs/%.jpg: photos/%.jpg
\tdjpeg $< | cjpeg >$@
`;

/** Each node is held to one core. */
export async function measureMesh(rounds: number, count: number): Promise<string[][]> {
  await using lab = await Lab.meshed(["alpha", "beta"]);
  const [alpha, beta] = lab.nodes;
  await writePhotos(`${lab.network.folder}/photos`, count, 1280);
  await alpha.run("put", "-r", `${lab.network.folder}/photos`, "/data/");
  await alpha.run("mkdir", "/data/written");
  await until("the photos have arrived", async () => {
    await using tree = await beta.tree();
    const last = await tree.walk("/data/written").catch(() => undefined);
    return await last?.getxattr(ABSENT_XATTR).then(() => false, () => true) ?? false;
  }, SYNC_MS_MAX);
  for (const [core, node] of lab.nodes.entries()) {
    await node.stop();
    await node.start(["taskset", "-c", `${core}`]);
    // Compiles the module.
    await node.run("compute", `/x/thumbnail:9/data/photos/${nameOf(count - 1)}`);
  }
  await lab.allMeet(SYNC_MS_MAX);
  await using tree = await alpha.tree();
  const seconds: number[][] = [[], []];
  for (let turn = 0; turn < 2 * Math.min(rounds, 2); turn++) {
    const helpers = [0, 1, 1, 0][turn];
    await beta.try("mesh", "deny", "alpha", "/data");
    if (helpers) await beta.run("mesh", "allow", "alpha", "/data", "--compute");
    await tree.writeFile("/data/thumbs.fn", `each: photos/**/*.jpg\npipe: thumbnail:quality=${80 + turn}\n`);
    for (const { node } of lab.nodes) await untilIdle(node.pid);
    seconds[helpers].push(
      await timed(async () => {
        const { computed, nodes } = await compute(alpha, "/data/thumbs");
        assert.deepEqual([computed, Object.keys(nodes).length], [count, helpers]);
      }),
    );
  }
  const [one, two] = seconds.map(median);
  return [await measureTraffic(lab), [
    `\`compute\` of ${count} thumbnails of 1280 × 960 pixels, two nodes`,
    `${two.toFixed(1)} s`,
    `one node: ${one.toFixed(1)} s`,
    `${(one / two).toFixed(2)} times as fast`,
  ]];
}

async function measureTraffic({ nodes: [alpha, beta], network }: Lab): Promise<string[]> {
  await beta.run("subscribe", "data", "--contents", "on-demand");
  await alpha.run("mesh", "allow", "beta", "/data", "--compute");
  await using there = await alpha.tree();
  await using here = await beta.tree();
  const bytes = randomBytes(100e6);
  await there.writeFile("/data/big", bytes);
  const isShown = async () => (await here.stat("/data/big").catch(() => undefined))?.size === bytes.length;
  await until("the file is shown", isShown, SYNC_MS_MAX);
  await (await here.walk("/data/big")).getxattr(ABSENT_XATTR);
  const traffic = async () => await network.receivedBytes("alpha") + await network.receivedBytes("beta");
  const before = await traffic();
  assert.equal(
    await here.readText("/x/sha256/data/big"),
    `${createHash("sha256").update(bytes).digest("hex")}\n`,
  );
  return [
    "traffic for `/x/sha256` of 100 MB that are elsewhere",
    `${((await traffic() - before) / 1000).toFixed(1)} kB`,
    "",
    "",
  ];
}

/** The photos are tiny, since only the changed one is read. */
export async function measureAgain(rounds: number, counts: readonly number[]): Promise<string[][]> {
  await using lab = await Lab.start(["alpha"]);
  const [node] = lab.nodes;
  await using tree = await node.tree();
  const runs = async () => JSON.parse(await tree.readText("/translators/built-in/thumbnail/stats.json")).runs;
  const rows: string[][] = [];
  for (const count of counts) {
    const folder = `${lab.network.folder}/${count}`;
    const top = `/data/${count}`;
    const photo = await writePhotos(`${folder}/photos`, count, 32);
    await node.run("put", "-r", folder, "/data/");
    await tree.writeFile(`${top}/thumbs.fn`, "each: photos/**/*.jpg\npipe: thumbnail\n");
    await compute(node, `${top}/thumbs`);
    await Deno.writeTextFile(`${folder}/Makefile`, MAKEFILE);
    await sh('cp -r "$1/photos" "$1/thumbs"', folder);
    const seconds: number[][] = [[], []];
    for (let round = 0; round < rounds; round++) {
      const changed = unique(photo);
      const before = await runs();
      await tree.writeFile(`${top}/photos/${nameOf(round)}`, changed);
      await untilIdle(node.node.pid);
      await Deno.writeFile(`${folder}/photos/${nameOf(round)}`, changed);
      seconds[0].push(await timed(() => compute(node, `${top}/thumbs`)));
      seconds[1].push(
        await timed(async () => assert.equal(Number(await sh('make -C "$1" | grep -c ^djpeg', folder)), 1)),
      );
      assert.equal(await runs() - before, 1);
    }
    const [own, make] = seconds.map(median);
    rows.push([
      `again after one changed photo of ${count}`,
      `one run, ${own.toFixed(2)} s`,
      `make: ${make.toFixed(2)} s`,
      (own / make).toFixed(1),
    ]);
  }
  return rows;
}

async function compute(node: LabNode, path: string): Promise<{ computed: number; nodes: object }> {
  return JSON.parse(await node.run("compute", "--json", path));
}

async function timed(act: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await act();
  return (performance.now() - began) / 1000;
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
