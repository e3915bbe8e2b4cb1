/** `lux9 mount` of a volume, right after its start and again after 8,000 files, next to sshfs and bindfs. */
import { parseArgs } from "node:util";
import { mustRun } from "../../interop/command.ts";
import { writeSourceTar } from "../../interop/flows/source.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { peakMegabytesOf } from "../cost.ts";
import { inTurn, publish, Samples } from "../report.ts";
import { mountSshfs, SSH_COMMANDS, sshfsPids } from "./sshfs.ts";

const DBENCH_SEC = 4;
/** Work that a server does in the background must not count for the next row. */
const REST = "sleep 0.5";

/** Each runs in the mount, and `$2` is the folder of the inputs. */
const UNPACK = 'mkdir t; tar -C t --no-same-owner -xf "$2/source.tar"';
const READ = "find t -type f -exec cat {} + | wc -c";
const REMOVE = "rm -r t";

interface Mounted {
  readonly folder: string;
  /** The processes that serve it. */
  readonly pids: readonly number[];
}

/** Each mounts a new, empty folder until the stack is disposed of. */
const SUBJECTS: Record<string, (work: string, stack: AsyncDisposableStack) => Promise<Mounted>> = {
  Lux9: lux9,
  sshfs,
  bindfs,
};

const { values } = parseArgs({
  options: {
    files: { type: "string", default: "2000" },
    mib: { type: "string", default: "512" },
    rounds: { type: "string", default: "3" },
  },
});
const launcher = await bundledLauncher();
const samples = new Samples(Object.keys(SUBJECTS));
const top = await Deno.makeTempDir({ prefix: "lux9-bench-" });
try {
  await writeSourceTar(`${top}/source.tar`, Number(values.files));
  await sh('head -c "$2"M /dev/urandom >"$1/large"', top, values.mib);
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [name, mount] of inTurn(Object.entries(SUBJECTS), round)) {
      await sh('sync -f "$1"', top);
      await using stack = new AsyncDisposableStack();
      await measure(name, await mount(await Deno.makeTempDir({ dir: top }), stack));
    }
  }
  await publish("bench mount", samples.table("seconds"));
} finally {
  await sh('rm -rf --one-file-system "$1"', top);
}

async function measure(subject: string, { folder, pids }: Mounted): Promise<void> {
  const run = (script: string) => sh(`cd "$1"; ${script}`, folder, top);
  async function time(row: string, script: string): Promise<void> {
    await run(REST);
    await samples.time(row, subject, () => run(script));
  }
  await time("fresh: unpack", UNPACK);
  await time("fresh: read", READ);
  await time("fresh: remove", REMOVE);
  await run(UNPACK);
  await time("`git add`", "cd t; git init -q; git add .");
  await run("rm -rf t");
  const output = await run(`dbench -t ${DBENCH_SEC} -D . 1; rm -rf clients`);
  samples.add("dbench, for 100 MB", subject, 100 / Number(/^Throughput (\S+) MB/m.exec(output)![1]));
  for (let i = 0; i < 2; i++) await run(`${UNPACK}; ${READ}; ${REMOVE}`);
  await time("warm: unpack", UNPACK);
  await time("warm: read", READ);
  await time("warm: remove", REMOVE);
  await time(`write ${values.mib} MiB and fsync`, 'dd if="$2/large" of=large bs=1M conv=fsync');
  await run("dd if=large iflag=nocache count=0");
  await time("read it, not cached by the mount", "dd if=large of=/dev/null bs=1M");
  await run('cmp large "$2/large"');
  samples.add(
    "peak memory of all processes, MB",
    subject,
    pids.reduce((sum, pid) => sum + peakMegabytesOf(pid), 0),
  );
}

async function lux9(work: string, stack: AsyncDisposableStack): Promise<Mounted> {
  const run = (...words: string[]) => mustRun(launcher, ["--home", `${work}/home`, ...words]);
  await Deno.mkdir(`${work}/tree`);
  await run("up", "--detach");
  stack.defer(async () => void await run("down"));
  await run("mount", `${work}/tree`);
  stack.defer(async () => void await run("umount", `${work}/tree`));
  await Deno.mkdir(`${work}/tree/data/work`);
  return { folder: `${work}/tree/data/work`, pids: await pidsNaming(work) };
}

async function sshfs(work: string, stack: AsyncDisposableStack): Promise<Mounted> {
  const folder = await mountSshfs(SSH_COMMANDS.sshfs, work, stack);
  return { folder, pids: await sshfsPids(folder) };
}

/** The floor: a file system in C that only passes each request on to the disk. */
async function bindfs(work: string, stack: AsyncDisposableStack): Promise<Mounted> {
  await sh('cd "$1"; mkdir served mounted; bindfs --no-allow-other "$1/served" mounted', work);
  stack.defer(async () => void await sh('fusermount3 -u "$1/mounted"', work));
  return { folder: `${work}/mounted`, pids: await pidsNaming(work) };
}

/** The processes whose command lines have this path. */
async function pidsNaming(path: string): Promise<number[]> {
  return (await mustRun("pgrep", ["-f", path])).trim().split("\n").map(Number);
}
