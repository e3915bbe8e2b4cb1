/** `lux9 mount` next to the disk, sshfs and 9pfuse: the same commands on each, in turn. Prints medians in seconds. */
import { parseArgs } from "node:util";
import { writeSourceTar } from "../../interop/flows/source.ts";
import { Rig, sh } from "../../interop/fuse/rig.ts";
import { mountFuse, ninepfuseMissing } from "../../interop/ninepfuse.ts";
import { untilIdle } from "../idle.ts";
import { mountSshfs, SSH_COMMANDS, sshfsMissing } from "./sshfs.ts";

const { values: { files, mib, rounds, large } } = parseArgs({
  options: {
    files: { type: "string", default: "2000" },
    mib: { type: "string", default: "1024" },
    large: { type: "boolean", default: false },
    rounds: { type: "string", default: "3" },
  },
});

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
const CASES = large ? LARGE_FILE : [...SMALL_FILES, ...LARGE_FILE];

await using stack = new AsyncDisposableStack();
const rig = stack.use(await Rig.start());
const subjects = await mountSubjects();
const archive = `${rig.folder}/source.tar`;
await writeSourceTar(archive, Number(files));
const seconds = CASES.map(() => subjects.map((): number[] => []));
for (let round = 0; round < Number(rounds); round++) {
  console.error(`Round ${round + 1} of ${rounds}`);
  for (const [row, { script, before }] of CASES.entries()) {
    for (const [column, { folder }] of subjects.entries()) {
      await untilIdle(rig.node.pid);
      if (before) await timed(before, folder);
      seconds[row][column].push(await timed(script, folder));
    }
  }
}
console.log(`| seconds | ${subjects.map(({ name }) => name).join(" | ")} |`);
console.log(`|---|${"---|".repeat(subjects.length)}`);
CASES.forEach(({ name }, row) => console.log(`| ${name} | ${seconds[row].map(median).join(" | ")} |`));

async function mountSubjects(): Promise<{ name: string; folder: string }[]> {
  await sh('cd "$1"; mkdir disk host/own host/in host/9pfuse', rig.folder);
  const inNode = stack.use(await rig.mountInProcess()).directory;
  const { directory } = stack.use(await rig.mount());
  await sh('cd "$1"; mkdir own in', `${directory}/volume`);
  const found = [
    { name: "disk", folder: `${rig.folder}/disk` },
    { name: "in-process, volume", folder: `${inNode}/volume/in` },
    { name: "in-process, host", folder: `${inNode}/host/in` },
    { name: "daemon, volume", folder: `${directory}/volume/own` },
    { name: "daemon, host", folder: `${directory}/host/own` },
  ];
  for (const [name, command] of Object.entries(SSH_COMMANDS)) {
    if (sshfsMissing()) console.error(`SKIP ${name}: ${sshfsMissing()}`);
    else found.push({ name, folder: await mountSshfs(command, rig.folder, stack) });
  }
  if (ninepfuseMissing()) console.error(`SKIP 9pfuse: ${ninepfuseMissing()}`);
  else {found.push({
      name: "9pfuse",
      folder: `${stack.use(await mountFuse(rig.address)).directory}/host/9pfuse`,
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

function median(values: number[]): string {
  return values.some(Number.isNaN)
    ? "fails"
    : values.toSorted((a, b) => a - b)[values.length >> 1].toFixed(3);
}
