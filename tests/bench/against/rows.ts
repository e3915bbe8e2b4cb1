/** The headline rows: one job for each main use. They use only released commands, so any commit since the third release runs them. */
import assert from "node:assert/strict";
import { sh } from "../../interop/fuse/rig.ts";
import type { LabNode } from "../../mesh/lab.ts";
import type { Network } from "../../mesh/network.ts";
import { limitRate, removeRateLimit } from "../far_link.ts";
import { makeFiles, untilArrived } from "../mesh/subject.ts";
import { Tree } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { postText } from "../translators/site_pages.ts";
import { mustRun } from "../../interop/command.ts";
import { newPaperKey } from "../../../services/vaults/format/mod.ts";

/** One version's turn at a row. */
export interface Turn {
  /** In no mesh. It serves a folder at `/host`, and a volume at `/data`. */
  readonly solo: LabNode;
  /** Two members of a mesh. */
  readonly pair: readonly [LabNode, LabNode];
  readonly network: Network;
  /** New for each turn; fit for a file or a volume. */
  readonly name: string;
  /** Empty. */
  readonly folder: string;
  /** Runs load9p against a node, by default `solo`. */
  load(words: string, node?: LabNode): Promise<unknown>;
  /** Measures `act`. Preparation and checks stay outside it. */
  time(act: () => Promise<unknown>): Promise<void>;
}

const MIB = 2 ** 20;
const PAPER_KEY = await newPaperKey();

export const ROWS: Readonly<Record<string, (turn: Turn) => Promise<void>>> = {
  async "start of a node"({ solo, time }) {
    await solo.stop();
    await time(() => solo.start());
  },

  async "put, get and cat of a line, 3 times"({ solo, name, folder, time }) {
    await Deno.writeTextFile(`${folder}/in`, name);
    await time(async () => {
      for (let i = 0; i < 3; i++) {
        await solo.run("put", `${folder}/in`, `/host/${name}`);
        await solo.run("get", `/host/${name}`, `${folder}/out`);
        assert.equal(await solo.run("cat", `/host/${name}`), name);
      }
    });
  },

  async "20,000 reads of 4 KiB from a host folder"({ name, load, time }) {
    await load(`-o put -f host/${name} -s ${MIB}`);
    await time(() => load(`-o read -f host/${name} -s 4096 -n 20000 -V`));
  },

  async "128 MiB into a volume by 9P"({ name, load, time }) {
    await time(() => load(`-o put -f data/${name} -s ${128 * MIB} -r ${Date.now() % 1e9}`));
  },

  async "500 writes of 64 KiB with fsync"({ name, load, time }) {
    await load(`-o put -f data/${name} -s 1`);
    await time(() => load(`-o fwrite -f data/${name} -n 500`));
  },

  async "put -r and get -r of 2,000 files"({ solo, name, folder, time }) {
    await makeFiles("in", folder, 2000, 1000);
    await time(async () => {
      await solo.run("put", "-r", `${folder}/in`, `/data/${name}`);
      await solo.run("get", "-r", `/data/${name}`, `${folder}/out`);
    });
    await sh('diff -r "$1/in" "$1/out"', folder);
  },

  async "tar -x of 1,000 files on the mount"({ solo, name, folder, time }) {
    await makeFiles(name, folder, 1000, 1000);
    await sh('cd "$1"; tar -cf in.tar "$2"; mkdir tree', folder, name);
    await solo.run("mount", `${folder}/tree`);
    try {
      await time(() => sh('cd "$1"; tar -xf in.tar -C tree/data', folder));
      await sh('cd "$1"; diff -r "$2" "tree/data/$2"', folder, name);
    } finally {
      await solo.run("umount", `${folder}/tree`);
    }
  },

  async "csv2json and jq over 100,000 rows"({ solo, name, folder, time }) {
    const lines = Array.from({ length: 100_000 }, (_, i) => `${i},${name}\n`);
    await Deno.writeTextFile(`${folder}/in`, `number,name\n${lines.join("")}`);
    await solo.run("put", `${folder}/in`, `/host/${name}`);
    await time(async () =>
      assert.equal(await solo.run("cat", `/x/csv2json,jq:length/host/${name}`), "100000\n")
    );
  },

  async "40 uncached reads by a script with markdown-it"({ solo, name, folder, time }) {
    await Deno.writeTextFile(
      `${folder}/render.ts`,
      `import markdownIt from "npm:markdown-it@14.1.0";
       const markdown = markdownIt();
       export default (input) => markdown.render(input.text());`,
    );
    // The lab's nodes cannot reach npm.
    await mustRun(Deno.execPath(), [
      "bundle",
      "--no-config",
      "--platform=browser",
      "-o",
      "render.js",
      "render.ts",
    ], { cwd: folder });
    await solo.run("translator", "install", `${folder}/render.js`);
    await using tree = await Tree.dial(`${solo.home}/run/9p`);
    const read = async (i: number) => assert.match(await tree.readText(`/x/render/host/${name}-${i}`), /<h1/);
    for (let i = 0; i <= 40; i++) await tree.writeFile(`/host/${name}-${i}`, postText(name, `${i}`));
    await read(40);
    // A node hashes a module at each use while its file is new.
    await pause(3000);
    await time(async () => {
      for (let i = 0; i < 40; i++) await read(i);
    });
  },

  async "4,000 reads of 64 KiB below /n"({ pair: [alpha, beta], name, load, time }) {
    await load(`-o put -f data/${name} -s ${16 * MIB} -r 1`, alpha);
    await alpha.run("mesh", "allow", "beta", "/data");
    await time(() => load(`-o read -f n/alpha/data/${name} -n 4000 -d 16`, beta));
  },

  "folder to folder, 16 files of 4 MiB": (turn) => folderToFolder(turn, 16, 4 * MIB),
  "folder to folder, 4 files of 256 MiB": (turn) => folderToFolder(turn, 4, 256 * MIB),
  async "folder to folder, 4 files of 256 MiB at 1 Gbit/s"(turn) {
    await limitRate(turn.network, 1000);
    await folderToFolder(turn, 4, 256 * MIB);
    await removeRateLimit(turn.network);
  },
  "folder to folder, 2,000 small files": (turn) => folderToFolder(turn, 2000, 300),

  async "first backup of 10,000 files of 20 kB"({ solo, name, folder, time }) {
    await makeFiles(name, folder, 10_000, 20_000);
    await Deno.writeTextFile(`${folder}/key`, PAPER_KEY);
    const vault = [`${folder}/vault`, "--key", `${folder}/key`];
    await time(() => solo.run("vault", "add", `${folder}/${name}`, ...vault));
    await solo.run("vault", "restore", ...vault, "--to", `${folder}/copy`);
    await sh('diff -r "$1/$2" "$1/copy"', folder, name);
  },
};

async function folderToFolder(
  { pair: [from, to], name, folder, time }: Turn,
  count: number,
  bytes: number,
): Promise<void> {
  await makeFiles(name, folder, count, bytes);
  const source = `${folder}/${name}`;
  const target = `${folder}/copy`;
  await time(async () => {
    await from.run("share", source, "--sync");
    await to.run("subscribe", name, "--sync", target);
    await untilArrived(target, count, bytes);
  });
  await sh('diff -r -x ".*" "$1" "$2"', source, target);
  // Each turn leaves four copies of its files, which would fill the disk in a few rounds.
  await to.run("folder", "rm", target);
  await to.run("unsubscribe", name, "--drop", "--yes");
  await from.run("folder", "rm", source);
  await from.run("unsubscribe", name, "--drop", "--yes");
  await Deno.remove(folder, { recursive: true });
}
