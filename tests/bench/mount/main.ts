/** `lux9 mount` next to the disk, sshfs and 9pfuse: the same commands on each, in turn. Prints medians in seconds. */
import { parseArgs } from "node:util";
import { writeSourceTar } from "../../interop/flows/source.ts";
import { Rig, sh } from "../../interop/fuse/rig.ts";
import { mountFuse, ninepfuseMissing } from "../../interop/ninepfuse.ts";
import { type Cost, measureCost } from "../cost.ts";
import { untilIdle } from "../idle.ts";
import { benchFresh } from "./fresh.ts";
import { ninepfuseSubjects, type Subject } from "./ninepfuse.ts";
import { mountSshfs, SSH_COMMANDS, sshfsMissing, sshfsPids } from "./sshfs.ts";

const { values: { files, mib, rounds, large, short, fresh, against, "9pfuse": only9pfuse } } = parseArgs({
  options: {
    files: { type: "string", default: "2000" },
    mib: { type: "string", default: "1024" },
    large: { type: "boolean", default: false },
    /** Only `tar -x`, `git add` and `rm -r`, on the default mount of a volume and of a host folder, and on sshfs. */
    short: { type: "boolean", default: false },
    /** Only `tar -x` and `rm -r` through 9pfuse, next to a plain 9P2000 server in memory. Needs Go. */
    "9pfuse": { type: "boolean", default: false },
    /** Only the rows of `fresh.ts`. `--against LAUNCHER` adds a column for another version. */
    fresh: { type: "boolean", default: false },
    against: { type: "string", multiple: true, default: [] },
    rounds: { type: "string", default: "3" },
  },
});

if (fresh) {
  await benchFresh(Number(files), Number(rounds), against);
  Deno.exit();
}

/** In this order, in one folder; $2 is the archive. `before` is not timed. */
interface Case {
  readonly name: string;
  readonly script: string;
  readonly before?: string;
}
const SMALL_FILES: readonly Case[] = [
  { name: `tar -x, ${files} files`, script: 'mkdir t; tar -C t --no-same-owner -xf "$2"' },
  { name: "stat of each", script: "find t -printf %s | wc -c" },
  // 9pfuse reads at most 4 KiB at a time, which tar would take for the end.
  { name: "tar -c", script: "tar -b 8 -cf - t | wc -c" },
  { name: "git add", script: "cd t; git init -q; git add ." },
  { name: "git status, 2 s after the last", before: "git -C t status; sleep 2", script: "git -C t status" },
  { name: "rm -r", script: "rm -rf t" },
];
const LARGE_FILE: readonly Case[] = [
  // New bytes each time: a volume stores the same ones only once.
  {
    name: `write ${mib} MiB and fsync`,
    before: `rm -f big; head -c ${mib}M /dev/urandom >"$2.random"; sync`,
    script: 'dd if="$2.random" of=big bs=1M conv=fsync',
  },
  { name: "read it", before: "dd if=big iflag=nocache count=0", script: "dd if=big of=/dev/null bs=1M" },
  // Right after the last time: a virtual machine may give back cached pages that are not used.
  { name: "read it again", before: "dd if=big of=/dev/null bs=1M", script: "dd if=big of=/dev/null bs=1M" },
];
const CASES = only9pfuse
  ? SMALL_FILES.filter(({ name }) => /^(tar -x|rm -r)/.test(name))
  : short
  ? SMALL_FILES.filter(({ name }) => /^(tar -x|git add|rm -r)/.test(name))
  : large
  ? LARGE_FILE
  : [...SMALL_FILES, ...LARGE_FILE];

await using stack = new AsyncDisposableStack();
const rig = stack.use(await Rig.start());
const subjects = only9pfuse
  ? await ninepfuseSubjects(rig, stack)
  : (await mountSubjects()).filter(({ name }) => !short || name.startsWith("daemon") || name === "sshfs");
const archive = `${rig.folder}/source.tar`;
await writeSourceTar(archive, Number(files));
const seconds = CASES.map(() => subjects.map((): number[] => []));
const costs = CASES.map(() => subjects.map((): Cost[] => []));
for (let round = 0; round < Number(rounds); round++) {
  console.error(`Round ${round + 1} of ${rounds}`);
  for (const [row, { script, before }] of CASES.entries()) {
    for (const [column, { folder, pids }] of subjects.entries()) {
      if (before) await timed(before, folder);
      const cost = await measureCost(pids);
      seconds[row][column].push(await timed(script, folder));
      await untilIdle(rig.node.pid);
      costs[row][column].push(await cost());
    }
  }
}
print("seconds", seconds, 3);
print("processor seconds of the servers", costsIn(({ processorMs }) => processorMs / 1000), 2);
print("their peak MB", costsIn(({ peakMegabytes }) => peakMegabytes), 0);

function costsIn(unit: (cost: Cost) => number): number[][][] {
  return costs.map((row) => row.map((cell) => cell.map(unit)));
}

function print(title: string, figures: readonly number[][][], digits: number): void {
  console.log(`\n| ${title} | ${subjects.map(({ name }) => name).join(" | ")} |`);
  console.log(`|---|${"---|".repeat(subjects.length)}`);
  for (const [row, { name }] of CASES.entries()) {
    console.log(`| ${name} | ${figures[row].map((all) => median(all, digits)).join(" | ")} |`);
  }
}

async function mountSubjects(): Promise<Subject[]> {
  await sh('cd "$1"; mkdir disk host/own host/in host/9pfuse', rig.folder);
  const inNode = stack.use(await rig.mountInProcess()).directory;
  const { directory, pid } = stack.use(await rig.mount());
  const node = rig.node.pid;
  await sh('cd "$1"; mkdir own in', `${directory}/volume`);
  const found = [
    { name: "disk", folder: `${rig.folder}/disk`, pids: [] },
    { name: "in-process, volume", folder: `${inNode}/volume/in`, pids: [node] },
    { name: "in-process, host", folder: `${inNode}/host/in`, pids: [node] },
    { name: "daemon, volume", folder: `${directory}/volume/own`, pids: [node, pid] },
    { name: "daemon, host", folder: `${directory}/host/own`, pids: [node, pid] },
  ];
  for (const [name, command] of Object.entries(SSH_COMMANDS)) {
    if (sshfsMissing()) console.error(`SKIP ${name}: ${sshfsMissing()}`);
    else {
      const folder = await mountSshfs(command, rig.folder, stack);
      found.push({ name, folder, pids: await sshfsPids(folder) });
    }
  }
  if (ninepfuseMissing()) console.error(`SKIP 9pfuse: ${ninepfuseMissing()}`);
  else {found.push({
      name: "9pfuse",
      folder: `${stack.use(await mountFuse(rig.address)).directory}/host/9pfuse`,
      // Without 9pfuse itself.
      pids: [node],
    });}
  return found;
}

/** NaN where the command fails. */
async function timed(script: string, folder: string): Promise<number> {
  const began = performance.now();
  try {
    await sh(`cd "$1"; ${script}`, folder, archive);
    return (performance.now() - began) / 1000;
  } catch (thrown) {
    console.error(`${folder}: ${String(thrown).slice(0, 500)}`);
    return NaN;
  }
}

function median(values: number[], digits: number): string {
  return values.some(Number.isNaN)
    ? "fails"
    : values.toSorted((a, b) => a - b)[values.length >> 1].toFixed(digits);
}
