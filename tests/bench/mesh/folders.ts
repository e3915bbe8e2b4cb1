/** Plain folders on two hosts, kept in step by Lux9 and by syncthing. Only the disk tells when a copy has arrived. */
import { existsSync } from "node:fs";
import { ignoreErrno } from "../../../os/mod.ts";
import { run } from "../../interop/command.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { untilIdle } from "../idle.ts";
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
import { limitRate, makeFar } from "../far_link.ts";

export interface FolderOptions {
  /** The start of the names of the parts that are measured. */
  readonly only: string;
  readonly rounds: number;
  readonly files: number;
  readonly fileBytes: number;
  readonly megabytes: number;
  readonly syncthingSyncs: boolean;
  /** After each round and this pause, the resident memory is printed. */
  readonly restMs: number;
}

export interface FolderRow {
  readonly what: string;
  /** The most that Lux9's time may be of syncthing's. Absent for a row without a target. */
  readonly ratioMax?: number;
  /** A target for Lux9's own time. */
  readonly msMax?: number;
  /** By the name of the subject. */
  readonly ms: Map<string, number[]>;
  /** Of both hosts until they are idle, and the higher peak of the two. */
  readonly costs: Map<string, { cpuMs: number; megabytes: number }[]>;
}

const MIB = 2 ** 20;
const CHANGES_A_ROUND = 5;
const COMMAND_MS_MAX = 600_000;
const AHEAD = 1;
const PHOTO_BYTES = 4 * MIB;
const FIRST_FILE_MS_MAX = 5000;

/** Each round has new hosts and new contents, so that nothing is known from an earlier one. */
export async function foldersInStep(options: FolderOptions): Promise<FolderRow[]> {
  const parts = Object.entries(PARTS).filter(([name]) => name.startsWith(options.only));
  const rows = new Map<string, FolderRow>();
  for (let round = 0; round < options.rounds && parts.length > 0; round++) {
    await using lab = await Lab.meshed(HOSTS, { launcher: await bundledLauncher() });
    const started = await Syncthing.start(lab.network, options.syncthingSyncs);
    if (typeof started === "string") console.error(`skipped: ${started}`);
    await using syncthing = typeof started === "string" ? undefined : started;
    const subjects: FolderSubject[] = [lux9Folders(lab), ...syncthing ? [syncthing] : []];
    if (round % 2 === 1) subjects.reverse();
    let isFar = false;
    for (const [name, part] of parts) {
      if (name.startsWith("folder-link-")) await limitRate(lab.network, Number(name.split("-").at(-1)));
      if (name.startsWith("folder-far") && !isFar) {
        await makeFar(lab.network);
        isFar = true;
      }
      for (const subject of subjects) {
        const top = `${lab.network.folder}/${subject.name}`;
        const source = `${top}/from/${name}`;
        const target = `${top}/to/${name}`;
        await Deno.mkdir(target, { recursive: true });
        const time: Turn["time"] = async (what, ratioMax, act) => {
          await new Deno.Command("sync", { args: ["-f", top] }).output();
          await Promise.all(subjects.flatMap(({ pids }) => pids).map(untilIdle));
          const cpuMs = () => cpuMsOf(subject.pids.map((pid) => ({ pid, command: "" })));
          // Resets the peak of resident memory: proc_pid_clear_refs(5).
          for (const pid of subject.pids) Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
          const cpuMsBefore = await cpuMs();
          const began = performance.now();
          await act();
          const ms = performance.now() - began;
          await Promise.all(subject.pids.map(untilIdle));
          const cost = { cpuMs: await cpuMs() - cpuMsBefore, megabytes: megabytesOf(subject, "VmHWM") };
          const row = rows.getOrInsert(what, { what, ratioMax, ms: new Map(), costs: new Map() });
          row.ms.getOrInsert(subject.name, []).push(ms);
          row.costs.getOrInsert(subject.name, []).push(cost);
          console.error(
            `${what}, ${subject.name}: ${
              Math.round(ms)
            } ms, processor ${cost.cpuMs} ms, ${cost.megabytes} MB`,
          );
        };
        const note: Turn["note"] = (what, msMax, ms) => {
          const row = rows.getOrInsert(what, { what, msMax, ms: new Map(), costs: new Map() });
          row.ms.getOrInsert(subject.name, []).push(ms);
          console.error(`${what}, ${subject.name}: ${Math.round(ms)} ms`);
        };
        await part({ subject, name, source, target, options, time, note });
        await checkEqual(source, target);
      }
    }
    if (options.restMs === 0) continue;
    await pause(options.restMs);
    for (const subject of subjects) {
      console.error(`at rest, ${subject.name}: ${megabytesOf(subject, "VmRSS")} MB`);
    }
  }
  return [...rows.values()];
}

interface Turn {
  readonly subject: FolderSubject;
  readonly name: string;
  readonly source: string;
  readonly target: string;
  readonly options: FolderOptions;
  /** Measures `act`, once all subjects are idle and the disk has nothing left to write. */
  time(what: string, ratioMax: number | undefined, act: () => Promise<void>): Promise<void>;
  /** Records a time that the part has measured itself. */
  note(what: string, msMax: number, ms: number): void;
}

const PARTS: Record<string, (turn: Turn) => Promise<void>> = {
  async "folder-change"(turn) {
    await fill(turn, 1, 1);

    await firstCopy(turn, 1, 1);
    for (let i = 0; i < CHANGES_A_ROUND; i++) {
      await turn.time("folders: a change is visible", AHEAD, async () => {
        const text = crypto.randomUUID();
        await Deno.writeTextFile(`${turn.source}/change`, text);
        const read = () => Deno.readTextFile(`${turn.target}/change`).catch(() => "");
        await waitUntil("the change is visible", async () => await read() === text, 1);
      });
      // Otherwise all changes would come at the same point of a watcher's period.
      await pause(Math.random() * 500);
    }
  },

  async "folder-files"(turn) {
    const { subject, name, source, time, options: { files, fileBytes } } = turn;
    const some = `${files.toLocaleString("en")} files`;
    await fill(turn, files, fileBytes);
    await time(
      `folders: ${some}, from the order to the end`,
      1 / 1.5,
      () => firstCopy(turn, files, fileBytes),
    );
    await time(`folders: a rescan of ${some}`, AHEAD, () => subject.rescan(name, source));
  },

  async "folder-photos"(turn) {
    await fill(turn, 128, 4 * MIB);
    await turn.time(
      "folders: 128 files of 4 MiB, from the order to the end",
      1 / 0.8,
      () => firstCopy(turn, 128, 4 * MIB),
    );
  },

  async "folder-large"(turn) {
    const { source, target, time, options: { megabytes } } = turn;
    const bytes = megabytes * MIB;
    await fill(turn, 1, bytes);
    await time(
      `folders: ${megabytes} MiB, from the order to the end`,
      1 / 0.8,
      () => firstCopy(turn, 1, bytes),
    );
    const offset = Math.floor((bytes - MIB) / 3);
    const changed = new Uint8Array(MIB);
    for (let at = 0; at < MIB; at += 65_536) crypto.getRandomValues(changed.subarray(at, at + 65_536));
    await time(`folders: a change of 1 MiB in ${megabytes} MiB`, AHEAD, async () => {
      {
        using file = await Deno.open(pathOfFile(source, 0), { write: true });
        await file.seek(offset, Deno.SeekMode.Start);
        for (let at = 0; at < MIB;) at += await file.write(changed.subarray(at));
      }
      const last = changed.subarray(-16);
      await waitUntil("the change is there", () => holds(pathOfFile(target, 0), offset + MIB - 16, last), 5);
    });
  },

  // The link stays slow, so the following parts come last.
  "folder-link-300": (turn) => photosOverLink(turn, 300),
  "folder-link-100": (turn) => photosOverLink(turn, 100),

  async "folder-far"(turn) {
    await fill(turn, 500, 50_000);
    await turn.time(
      "folders: 500 files of 50 kB, at 50 ms and 20 Mbit/s",
      AHEAD,
      () => firstCopy(turn, 500, 50_000),
    );
  },

  "folder-far-scanned": (turn) =>
    copyScanned(turn, "500 scanned files of 50 kB, at 50 ms and 20 Mbit/s", AHEAD, 500, 50_000),
};

function photosOverLink(turn: Turn, megabits: number): Promise<void> {
  const count = Math.ceil(turn.options.megabytes * MIB / PHOTO_BYTES);
  return copyScanned(
    turn,
    `${count} scanned files of 4 MiB, at ${megabits} Mbit/s`,
    1 / 0.95,
    count,
    PHOTO_BYTES,
  );
}

/** Subscribes to a folder that the first host has read already, and measures the first file and the whole copy. */
async function copyScanned(
  turn: Turn,
  what: string,
  ratioMax: number,
  count: number,
  bytes: number,
): Promise<void> {
  const { subject, name, source, target } = turn;
  await fill(turn, count, bytes);
  await subject.share(name, source, count);
  const paths = Array.from({ length: count }, (_, i) => pathOfFile(target, i));
  async function watchFolder(): Promise<void> {
    const began = performance.now();
    await waitUntil("the first file is there", () => paths.some((path) => existsSync(path)), 100);
    turn.note(`folders: the first of ${what}`, FIRST_FILE_MS_MAX, performance.now() - began);
    await untilArrived(target, count, bytes);
  }
  await turn.time(`folders: ${what}`, ratioMax, async () => {
    await Promise.all([subject.subscribe(name, target), watchFolder()]);
  });
}

export function lux9Folders(lab: Lab): FolderSubject {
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

export function megabytesOf({ pids }: Pick<FolderSubject, "pids">, field: "VmHWM" | "VmRSS"): number {
  const kibibytes = pids.map((pid) =>
    parseInt(Deno.readTextFileSync(`/proc/${pid}/status`).split(`${field}:`)[1])
  );
  return Math.round(Math.max(...kibibytes) * 1024 / 1e6);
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

/** syncthing removes the old file before it renames the new one. */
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
