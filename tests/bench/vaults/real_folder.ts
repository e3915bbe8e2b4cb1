/**
 * Backs up, restores and syncs a real folder, with Lux9 and with restic or syncthing in turn. It needs root and GNU time.
 *
 *     deno task bench-folder /usr/src/linux-source-6.1 --only backup --rounds 1
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { newPaperKey } from "../../../services/vaults/format/mod.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { run } from "../../interop/command.ts";
import { Lab } from "../../mesh/lab.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { untilIdle } from "../idle.ts";
import { lux9Folders, megabytesOf } from "../mesh/folders.ts";
import { HOSTS } from "../mesh/subject.ts";
import { Syncthing } from "../mesh/syncthing.ts";
import { median, table } from "../report.ts";

interface Cost {
  readonly sec: number;
  readonly cpuSec: number;
  /** The peak of the largest process. */
  readonly megabytes: number;
}

type Figures = Record<string, number>;
/** One program's turn. `top` is an empty folder for it. */
type Turn = (top: string) => Promise<Figures>;

const PARTS: Record<string, Record<string, Turn>> = {
  backup: { Lux9: backUpWithLux9, restic: backUpWithRestic },
  sync: { Lux9: syncWithLux9, syncthing: syncWithSyncthing },
};

const { values: { only, rounds }, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: { only: { type: "string" }, rounds: { type: "string", default: "3" } },
});
if (positionals.length !== 1 || only !== undefined && !(only in PARTS) || !(Number(rounds) >= 1)) {
  console.error("usage: bench-folder DIR [--only backup|sync] [--rounds N]");
  Deno.exit(2);
}
const launcher = await bundledLauncher();
const root = await Deno.makeTempDir({ prefix: "lux9-bench-" });
/** A copy of the folder, since a sync may write to it. */
const source = `${root}/tree`;
try {
  await output("cp", "-aH", resolve(Deno.env.get("INIT_CWD") ?? ".", positionals[0]), source);
  console.log(`${await count("-type", "f")} files, ${Math.round(await megabytesAt(source))} MB`);
  for (const name of only ? [only] : Object.keys(PARTS)) await compare(PARTS[name]);
} finally {
  await Deno.remove(root, { recursive: true });
}

/** Prints the medians. Copies stay until the end, because ext4 creates files slowly just after many were deleted. */
async function compare(turns: Record<string, Turn>): Promise<void> {
  const names = Object.keys(turns);
  const results = new Map(names.map((name) => [name, [] as Figures[]]));
  for (let round = 0; round < Number(rounds); round++) {
    for (const name of round % 2 === 0 ? names : names.toReversed()) {
      const figures = await turns[name](await Deno.makeTempDir({ dir: root }));
      console.error(
        `${name}: ${Object.entries(figures).map(([what, n]) => `${what} ${n.toFixed(1)}`).join("; ")}`,
      );
      results.get(name)!.push(figures);
    }
  }
  const rows = Object.keys(results.get(names[0])![0]).map((what) => {
    const [own, peer] = results.values().map((all) => median(all.map((figures) => figures[what])));
    return [what, own.toFixed(1), peer.toFixed(1), (own / peer).toFixed(2)];
  });
  console.log(table(["", ...names, "ratio"], rows));
}

async function backUpWithLux9(top: string): Promise<Figures> {
  await using lab = await Lab.start([HOSTS[0]], { launcher });
  const [alpha] = lab.nodes;
  const vault = [`${top}/vault`, "--key", `${top}/key`];
  await Deno.writeTextFile(`${top}/key`, await newPaperKey());
  const backup = await costOfDaemons(
    [alpha.node.pid],
    () => output(launcher, "--home", alpha.home, "vault", "add", source, ...vault),
  );
  await alpha.stop();
  const restore = await costOfCommand(
    launcher,
    "--home",
    `${top}/none`,
    "vault",
    "restore",
    ...vault,
    "--to",
    `${top}/copy`,
  );
  await checkCopy(`${top}/copy`);
  return await backupFigures(top, backup, restore);
}

async function backUpWithRestic(top: string): Promise<Figures> {
  const restic = [
    "env",
    "-C",
    source,
    "RESTIC_PASSWORD=bench",
    "restic",
    "-r",
    `${top}/vault`,
    "--cache-dir",
    `${top}/cache`,
  ];
  await output(...restic, "init");
  const backup = await costOfCommand(...restic, "backup", ".");
  const restore = await costOfCommand(...restic, "restore", "latest", "--target", `${top}/copy`);
  await checkCopy(`${top}/copy`);
  return await backupFigures(top, backup, restore);
}

async function syncWithLux9(top: string): Promise<Figures> {
  await using lab = await Lab.meshed(HOSTS, { launcher });
  const lux9 = lux9Folders(lab);
  const files = await count("!", "-type", "d");
  const cost = await costOfDaemons(lux9.pids, async () => {
    await lux9.share("tree", source, files);
    await lux9.subscribe("tree", `${top}/copy`);
  });
  await checkCopy(`${top}/copy`);
  return figuresOf("first sync", cost);
}

async function syncWithSyncthing(top: string): Promise<Figures> {
  await using lab = await Lab.start([]);
  for (const host of HOSTS) await lab.network.add(host);
  const started = await Syncthing.start(lab.network, true);
  if (typeof started === "string") throw new Error(started);
  await using syncthing = started;
  const files = await count("-type", "f");
  const cost = await costOfDaemons(syncthing.pids, async () => {
    await syncthing.subscribe("tree", `${top}/copy`);
    await syncthing.share("tree", source, files);
    await syncthing.untilCopied("tree", files);
  });
  await checkCopy(`${top}/copy`);
  await Deno.remove(`${source}/.stfolder`, { recursive: true });
  return figuresOf("first sync", cost);
}

async function backupFigures(top: string, backup: Cost, restore: Cost): Promise<Figures> {
  return {
    "size of the backup, MB": await megabytesAt(`${top}/vault`),
    ...figuresOf("first backup", backup),
    ...figuresOf("restore", restore),
  };
}

function figuresOf(what: string, { sec, cpuSec, megabytes }: Cost): Figures {
  return { [`${what}, s`]: sec, [`${what}, processor s`]: cpuSec, [`${what}, memory MB`]: megabytes };
}

async function costOfDaemons(pids: readonly number[], act: () => Promise<unknown>): Promise<Cost> {
  async function idleCpuSec(): Promise<number> {
    await Promise.all(pids.map(untilIdle));
    return await cpuMsOf(pids.map((pid) => ({ pid, command: "" }))) / 1000;
  }
  await output("sync", "-f", root);
  const before = await idleCpuSec();
  const beganMs = performance.now();
  await act();
  const sec = (performance.now() - beganMs) / 1000;
  return { sec, cpuSec: await idleCpuSec() - before, megabytes: megabytesOf({ pids }, "VmHWM") };
}

async function costOfCommand(...words: string[]): Promise<Cost> {
  await output("sync", "-f", root);
  await output("time", "-o", `${root}/cost`, "-f", "%e %U %S %M", ...words);
  const [sec, userSec, systemSec, kibibytes] = (await Deno.readTextFile(`${root}/cost`)).split(" ").map(
    Number,
  );
  return { sec, cpuSec: userSec + systemSec, megabytes: kibibytes * 1024 / 1e6 };
}

async function checkCopy(copy: string): Promise<void> {
  await output("diff", "-rq", "--no-dereference", "-x", ".stfolder", source, copy);
}

/** The number of names in the folder that pass these tests of find(1). */
async function count(...tests: string[]): Promise<number> {
  return (await output("find", source, ...tests, "-printf", ".")).length;
}

async function megabytesAt(path: string): Promise<number> {
  return parseInt(await output("du", "-s", "--block-size=1", path)) / 1e6;
}

async function output(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(words[0], words.slice(1), { timeoutMs: 3_600_000 });
  if (code !== 0) throw new Error(`${words.join(" ")}: ${(stderr + stdout).slice(0, 2000)}`);
  return stdout;
}
