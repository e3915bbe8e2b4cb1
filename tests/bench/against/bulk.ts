/** Compares bulk transfers of this checkout with those of another launcher, such as an unpacked release's. It needs root. */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { newPaperKey } from "../../../services/vaults/format/mod.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { Lab } from "../../mesh/lab.ts";
import { Background } from "../../net/background.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { KEYS, S3Server } from "../../vaults/s3_server.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { measureCost, peakMegabytesOf } from "../cost.ts";
import { untilIdle } from "../idle.ts";
import { HOSTS, makeFiles } from "../mesh/subject.ts";
import { cpuName, median, table } from "../report.ts";
import { timed } from "../vaults/shell.ts";

const USAGE =
  "Usage: ./lux9 task bench-bulk LAUNCHER [--only bucket|thin|backup] [--folder DIR] [--rounds N] [--scale PART]\n" +
  "The part backup needs --folder.";
const MIB = 2 ** 20;
const UNITS = ["elapsed s", "processor s", "peak MB"];

/** One launcher's round of a part. */
interface Turn {
  readonly launcher: string;
  /** An empty folder. The files to transfer are in `../files`. */
  readonly top: string;
  /** Runs a script in `top`, in which `lux9` talks to the node. */
  sh(node: TestNode, script: string): Promise<unknown>;
  /** Adds a sample to a row. The processor time includes commands, and these processes until they are idle. */
  measure(row: string, pids: readonly number[], act: () => Promise<unknown>): Promise<void>;
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: "string" },
    folder: { type: "string" },
    rounds: { type: "string", default: "3" },
    scale: { type: "string", default: "1" },
  },
});
const parts = [bucket, thin, ...values.folder ? [backup] : []].filter(({ name }) =>
  name === (values.only ?? name)
);
const rounds = Number(values.rounds);
const scale = Number(values.scale);
if (positionals.length !== 1 || parts.length === 0 || !(rounds >= 1 && scale > 0)) {
  console.error(USAGE);
  Deno.exit(2);
}
const launchers = [fromCaller(positionals[0]), await bundledLauncher()];
/** By row and launcher, the figures of each round in the order of `UNITS`. */
const samples = new Map<string, number[][][]>();

for (const part of parts) await inFolder(part);
console.log(
  `${cpuName()}, medians of ${rounds} interleaved rounds. A ratio below 1 is better than ${launchers[0]}.\n`,
);
console.log(table(
  ["", "other", "this checkout", "ratio"],
  [...samples].flatMap(([row, [other, own]]) =>
    UNITS.map((unit, i) => [
      `${row}, ${unit}`,
      ...[other, own].map((all) => median(all.map((figures) => figures[i])).toFixed(1)),
      median(own.map((figures, round) => figures[i] / other[round][i])).toFixed(2),
    ])
  ),
));

/** 1 GiB in 16 files. */
async function bucket(root: string): Promise<void> {
  await makeFiles("files", root, Math.ceil(16 * scale), 64 * MIB);
  await inTurns(root, async ({ launcher, top, sh, measure }) => {
    await using server = await S3Server.start();
    const vault = `s3://tests/lux9 --endpoint ${server.directEndpoint} --key ../key`;
    {
      await using node = await TestNode.start({ data: "volume", launcher });
      await sh(node, "lux9 put -r ../files /data/files; lux9 snapshot create data stored");
      await measure("upload to a bucket", [node.pid], () => sh(node, `lux9 vault add data ${vault}`));
    }
    {
      await using node = await TestNode.start({ data: "volume", launcher });
      await measure("its restore", [node.pid], () => sh(node, `lux9 vault restore ${vault}`));
      await sh(node, "lux9 get -r /data/files back; diff -r ../files back; rm -r back");
    }
    await using node = await TestNode.start({ data: "volume", launcher });
    await sh(node, `lux9 vault restore ${vault} --cache 20GB; mkdir mnt`);
    await using mount = new Background([
      launcher,
      "mount",
      "--foreground",
      `${top}/mnt`,
      "--home",
      node.home,
    ]);
    await sh(node, `timeout 60 sh -c "until mountpoint -q mnt; do sleep 0.1; done"`);
    const read = "cd ..; for file in files/*/*; do cmp $file $OLDPWD/mnt/data/$file; done";
    await measure("cold reads", [node.pid, mount.pid], () => sh(node, read));
  });
}

/** 128 files of 4 MiB. */
async function thin(root: string): Promise<void> {
  await makeFiles("files", root, Math.ceil(128 * scale), 4 * MIB);
  await inTurns(root, async ({ launcher, top, sh, measure }) => {
    await using lab = await Lab.meshed(HOSTS, { launcher });
    const [alpha, beta] = lab.nodes.map(({ node }) => node);
    await sh(alpha, "cp -a ../files tree");
    await measure("first sync of a thin folder", [alpha.pid, beta.pid], async () => {
      await sh(alpha, `lux9 share ${top}/tree --sync --thin`);
      await sh(beta, `lux9 subscribe tree --sync ${top}/copy --thin`);
    });
    await sh(beta, "diff -r ../files copy");
  });
}

async function backup(root: string): Promise<void> {
  await timed(root, 'cp -aH "$folder" files', { folder: fromCaller(values.folder!) });
  await inTurns(root, async ({ launcher, top, sh, measure }) => {
    await using node = await TestNode.start({ data: "volume", launcher });
    const add = `lux9 vault add ${root}/files ${top}/vault --key ../key; lux9 vault sync`;
    await measure("first backup of the folder", [node.pid], () => sh(node, add));
  });
}

async function inTurns(root: string, act: (turn: Turn) => Promise<void>): Promise<void> {
  await Deno.writeTextFile(`${root}/key`, await newPaperKey());
  for (let round = 0; round < rounds; round++) {
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const launcher = launchers[side];
      const top = await Deno.makeTempDir({ dir: root });
      const env = { AWS_ACCESS_KEY_ID: KEYS.id, AWS_SECRET_ACCESS_KEY: KEYS.secret, AWS_CA_BUNDLE: "" };
      await act({
        launcher,
        top,
        sh: ({ home }, script) => timed(top, script, { ...env, home, LAUNCHER: launcher }),
        async measure(row, pids, act) {
          await timed(top, "sync -f .", {});
          const figures = await figuresOf(pids, act);
          samples.getOrInsert(row, [[], []])[side].push(figures);
          console.error(
            `${row}, ${side === 0 ? "other" : "this checkout"}: ${
              figures.map((n) => n.toFixed(1)).join("  ")
            }`,
          );
        },
      });
      await Deno.remove(top, { recursive: true });
    }
  }
}

/** In the order of `UNITS`. The peak is that of the largest process. */
async function figuresOf(pids: readonly number[], act: () => Promise<unknown>): Promise<number[]> {
  await Promise.all(pids.map(untilIdle));
  const cost = await measureCost(pids);
  const commandsBeforeMs = await cpuMsOf([{ pid: Deno.pid }]);
  const beganMs = performance.now();
  await act();
  const elapsedMs = performance.now() - beganMs;
  const commandsMs = await cpuMsOf([{ pid: Deno.pid }]) - commandsBeforeMs;
  await Promise.all(pids.map(untilIdle));
  const { processorMs } = await cost();
  return [elapsedMs / 1000, (processorMs + commandsMs) / 1000, Math.max(...pids.map(peakMegabytesOf))];
}

/** A task runs in the checkout's root. */
function fromCaller(path: string): string {
  return resolve(Deno.env.get("INIT_CWD") ?? ".", path);
}
