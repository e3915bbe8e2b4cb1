/** Small files in a mount that has just been started, and in the same mount after 8,000 files, next to sshfs and bindfs. */
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { bundledCheckout } from "../../../tools/test/bundled_checkout.ts";
import { which } from "../../interop/command.ts";
import { writeSourceTar } from "../../interop/flows/source.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { cpuName, median, table } from "../report.ts";
import { mountSshfs, SSH_COMMANDS, sshfsMissing } from "./sshfs.ts";

const WARM_FILES = 8000;
const DBENCH_SEC = 4;
/** Work that a server does in the background must not count for the next subject. */
const REST = "sleep 0.5";

/** Each runs in the mount, and `$2` is the archive. */
const UNPACK = 'mkdir t; tar -C t --no-same-owner -xf "$2"';
const READ = "find t -type f -exec cat {} + | wc -c";
const REMOVE = "rm -r t";

/** Mounts a new, empty folder until the stack is disposed of, and returns a folder in it. */
type Mounter = (work: string, stack: AsyncDisposableStack) => Promise<string>;

/** `others` are the launchers of other versions to compare with. */
export async function benchFresh(files: number, rounds: number, others: readonly string[]): Promise<void> {
  const missing = sshfsMissing() ?? ["bindfs", "dbench"].find((program) => !which(program));
  if (missing) return console.error(`SKIP: it needs sshfs, openssh-server, bindfs and dbench (${missing})`);
  const subjects = new Map<string, Mounter>([
    ["Lux9", lux9(`${await bundledCheckout(PROGRAM_ROOT)}/lux9`)],
    ...others.map((launcher): [string, Mounter] => [launcher, lux9(launcher)]),
    ["sshfs", (work, stack) => mountSshfs(SSH_COMMANDS.sshfs, work, stack)],
    ["bindfs", bindfs],
  ]);
  const top = await Deno.makeTempDir({ prefix: "lux9-bench-" });
  const archive = `${top}/source.tar`;
  const seconds = new Map<string, Map<string, number[]>>();
  try {
    await writeSourceTar(archive, files);
    for (let round = 1; round <= rounds; round++) {
      console.error(`Round ${round} of ${rounds}`);
      for (const [subject, mount] of subjects) {
        await using stack = new AsyncDisposableStack();
        const folder = await mount(await Deno.makeTempDir({ dir: top }), stack);
        for (const [row, time] of await measure(folder, archive, files)) {
          seconds.getOrInsert(row, new Map()).getOrInsert(subject, []).push(time);
        }
      }
    }
  } finally {
    await sh('rm -rf --one-file-system "$1"', top);
  }
  const rows = Array.from(seconds, ([row, times]) => {
    const sshfs = median(times.get("sshfs")!);
    return [
      row,
      ...times.values().map(median).map((time) => `${time.toFixed(2)} (${(sshfs / time).toFixed(2)})`),
    ];
  });
  console.log(
    `${cpuName()}, the bundled program, ${files} files, medians of ${rounds} interleaved rounds.\n`,
  );
  console.log(table(["seconds (share of sshfs's speed)", ...subjects.keys()], rows));
}

async function measure(folder: string, archive: string, files: number): Promise<Map<string, number>> {
  const run = (script: string) => sh(`cd "$1"; ${script}`, folder, archive);
  const seconds = new Map<string, number>();
  async function time(row: string, script: string): Promise<void> {
    await run(REST);
    const beganMs = performance.now();
    await run(script);
    seconds.set(row, (performance.now() - beganMs) / 1000);
  }
  await time("fresh: unpack", UNPACK);
  await time("fresh: read", READ);
  await time("fresh: remove", REMOVE);
  await run(UNPACK);
  await time("then git add", "cd t; git init -q; git add .");
  await run("rm -rf t");
  const output = await run(`dbench -t ${DBENCH_SEC} -D . 1; rm -rf clients`);
  seconds.set("then dbench, for 100 MB", 100 / Number(/^Throughput (\S+) MB/m.exec(output)![1]));
  for (let done = 2 * files; done < WARM_FILES; done += files) await run(`${UNPACK}; ${READ}; ${REMOVE}`);
  await time("warm: unpack", UNPACK);
  await time("warm: read", READ);
  await time("warm: remove", REMOVE);
  return seconds;
}

function lux9(launcher: string): Mounter {
  return async (work, stack) => {
    const run = async (script: string) => void await sh(`cd "$1"; ${script}`, work, launcher);
    stack.defer(() => run('"$2" umount tree; "$2" --home home down'));
    await run('mkdir tree; "$2" --home home up --detach; "$2" --home home mount tree; mkdir tree/data/work');
    return `${work}/tree/data/work`;
  };
}

/** The floor: a file system in C that only passes each request on to the disk. */
async function bindfs(work: string, stack: AsyncDisposableStack): Promise<string> {
  await sh('cd "$1"; mkdir served mounted; bindfs --no-allow-other served mounted', work);
  stack.defer(async () => void await sh('fusermount3 -u "$1/mounted"', work));
  return `${work}/mounted`;
}
