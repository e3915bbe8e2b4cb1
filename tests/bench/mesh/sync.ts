/** Plain folders on two hosts, synced by Lux9 and by Syncthing. Only the disk tells when a copy has arrived. It needs root. */
import { parseArgs } from "node:util";
import { ignoreErrno } from "../../../os/mod.ts";
import { mustRun, run } from "../../interop/command.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { addCost, costColumns, costOfDaemons } from "../cost.ts";
import { makeFar } from "../far_link.ts";
import { untilIdle } from "../idle.ts";
import { inTurn, publish, Samples } from "../report.ts";
import {
  type FolderSubject,
  HOSTS,
  makeFiles,
  pathOfFile,
  pause,
  untilArrived,
  waitUntil,
} from "./subject.ts";
import { Syncthing } from "./syncthing.ts";

const MIB = 2 ** 20;
const SMALL_FILE_BYTES = 300;
const CHANGES_A_ROUND = 5;
const COMMAND_MS_MAX = 600_000;

/** One program's turn at a part. */
interface Turn {
  readonly subject: FolderSubject;
  /** Of the folder and its volume. */
  readonly name: string;
  readonly source: string;
  readonly target: string;
  /** Measures `act`, once all subjects are idle and the disk has nothing left to write. */
  time(row: string, act: () => Promise<void>): Promise<void>;
}

const { values } = parseArgs({
  options: {
    files: { type: "string", default: "50000" },
    mib: { type: "string", default: "1024" },
    rounds: { type: "string", default: "3" },
  },
});
const launcher = await bundledLauncher();
const samples = new Samples(costColumns(["Lux9", "Syncthing"]));
// The copies stay until the end, because ext4 creates files slowly just after many were deleted.
const top = await Deno.makeTempDir({ prefix: "lux9-bench-" });
try {
  for (let round = 0; round < Number(values.rounds); round++) await measureRound(round);
  await publish("bench sync", samples.table("work"));
} finally {
  await Deno.remove(top, { recursive: true });
}

/** Each round has new hosts and new contents, so that nothing is known from an earlier one. */
async function measureRound(round: number): Promise<void> {
  await using lab = await Lab.meshed(HOSTS, { launcher });
  await using syncthing = await Syncthing.start(lab.network);
  const subjects = inTurn([lux9Folders(lab), syncthing], round);
  // The link stays slow, so `far` comes last.
  for (const part of [change, large, files, far]) {
    if (part === far) await makeFar(lab.network);
    for (const subject of subjects) {
      const { name } = part;
      const source = `${top}/${round}/${subject.name}/from/${name}`;
      const target = `${top}/${round}/${subject.name}/to/${name}`;
      await Deno.mkdir(target, { recursive: true });
      const time: Turn["time"] = async (row, act) => {
        await mustRun("sync", ["-f", top], { timeoutMs: COMMAND_MS_MAX });
        await Promise.all(subjects.flatMap(({ pids }) => pids).map(untilIdle));
        addCost(samples, row, subject.name, await costOfDaemons(subject.pids, act));
      };
      await part({ subject, name, source, target, time });
      await checkEqual(source, target);
    }
  }
}

async function change(turn: Turn): Promise<void> {
  await fill(turn, 1, 1);
  await firstCopy(turn, 1, 1);
  for (let i = 0; i < CHANGES_A_ROUND; i++) {
    await turn.time("a small change", async () => {
      const text = crypto.randomUUID();
      await Deno.writeTextFile(`${turn.source}/change`, text);
      const read = () => Deno.readTextFile(`${turn.target}/change`).catch(() => "");
      await waitUntil("the change is visible", async () => await read() === text, 1);
    });
    // Otherwise all changes would come at the same point of a watcher's period.
    await pause(Math.random() * 500);
  }
}

async function files(turn: Turn): Promise<void> {
  const count = Number(values.files);
  await fill(turn, count, SMALL_FILE_BYTES);
  await turn.time(
    `first sync of ${count.toLocaleString("en")} files of ${SMALL_FILE_BYTES} B`,
    () => firstCopy(turn, count, SMALL_FILE_BYTES),
  );
  await turn.time("a rescan of those", () => turn.subject.rescan(turn.name, turn.source));
}

async function large(turn: Turn): Promise<void> {
  const { source, target, time } = turn;
  const bytes = Number(values.mib) * MIB;
  await fill(turn, 1, bytes);
  await time(
    `first sync of a file of ${Number(values.mib).toLocaleString("en")} MiB`,
    () => firstCopy(turn, 1, bytes),
  );
  const offset = Math.floor((bytes - MIB) / 3);
  const changed = new Uint8Array(MIB);
  for (let at = 0; at < MIB; at += 65_536) crypto.getRandomValues(changed.subarray(at, at + 65_536));
  await time("a change of 1 MiB in it", async () => {
    {
      using file = await Deno.open(pathOfFile(source, 0), { write: true });
      await file.seek(offset, Deno.SeekMode.Start);
      for (let at = 0; at < MIB;) at += await file.write(changed.subarray(at));
    }
    const last = changed.subarray(-16);
    await waitUntil("the change is there", () => holds(pathOfFile(target, 0), offset + MIB - 16, last), 5);
  });
}

async function far(turn: Turn): Promise<void> {
  await fill(turn, 500, 50_000);
  await turn.time(
    "first sync of 500 files of 50 kB, at 50 ms and 20 Mbit/s",
    () => firstCopy(turn, 500, 50_000),
  );
}

function lux9Folders(lab: Lab): FolderSubject {
  const [from, to] = HOSTS.map((name) => lab.node(name));
  return {
    name: "Lux9",
    pids: [from.node.pid, to.node.pid],
    share: (_, folder) => command(from, "share", folder, "--sync"),
    async subscribe(name, folder) {
      await waitUntil(
        "the volume is known",
        async () => (await to.status()).volumes.some((one) => one.name === name),
        50,
      );
      await command(to, "subscribe", name, "--sync", folder);
    },
    rescan: (_, folder) => command(from, "folder", "scan", folder),
  };
}

/** A command waits for the whole folder, which may take longer than a lab allows. */
async function command({ launcher, home }: LabNode, ...words: string[]): Promise<void> {
  const { code, stderr } = await run(launcher, ["--home", home, ...words], { timeoutMs: COMMAND_MS_MAX });
  if (code !== 0) throw new Error(`lux9 ${words.join(" ")}: ${stderr}`);
}

async function fill({ name, source }: Turn, count: number, bytes: number): Promise<void> {
  await makeFiles(name, source.slice(0, -name.length - 1), count, bytes);
}

/** Both hosts get their order at once, so the copy may overlap the scan. */
async function firstCopy(
  { subject, name, source, target }: Turn,
  count: number,
  bytes: number,
): Promise<void> {
  await Promise.all([
    subject.share(name, source, count),
    subject.subscribe(name, target),
    untilArrived(target, count, bytes),
  ]);
}

/** Syncthing removes the old file before it renames the new one. */
async function holds(path: string, offset: number, bytes: Uint8Array): Promise<boolean> {
  using file = await ignoreErrno(["ENOENT"], Deno.open(path));
  if (!file) return false;
  file.seekSync(offset, Deno.SeekMode.Start);
  const found = new Uint8Array(bytes.byteLength);
  file.readSync(found);
  return found.every((byte, i) => byte === bytes[i]);
}

async function checkEqual(source: string, target: string): Promise<void> {
  const args = ["-rq", "-x", ".*", source, target];
  const { success, stdout } = await new Deno.Command("diff", { args }).output();
  if (!success) throw new Error(`The copy differs: ${new TextDecoder().decode(stdout).slice(0, 500)}`);
}
