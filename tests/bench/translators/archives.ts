/** Archives through the mount, next to archivemount and ratarmount. Each measurement starts with an archive that is new to all. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Mount, Rig, rigMissing, sh } from "../../interop/fuse/rig.ts";
import { guard } from "../../interop/guard.ts";
import { untilIdle } from "../idle.ts";
import { median, table } from "../report.ts";

const RATARMOUNT = "ratarmount==1.3.0";
const FORMATS = ["zip", "tar", "tar.gz"] as const;
const FILES_IN_FOLDER = 100;
/** A slower subject's time for all members is projected from those that it has read by then. */
const ALL_MS_MAX = 30_000;
const STEPS = { listing: "first listing", member: "one random member", all: "all members" } as const;

type Format = typeof FORMATS[number];
/** Milliseconds. */
type Times = Record<keyof typeof STEPS, number> & { readonly isProjected: boolean };

interface Subject {
  readonly name: string;
  /** Shows the archive until the stack is disposed of, and returns the folder. */
  show(archive: string, stack: AsyncDisposableStack): Promise<string>;
}

/** The table; undefined where nothing can be mounted. Only Lux9 also gets the archive of a tenth of the files. */
export async function measureArchives(
  work: string,
  rounds: number,
  files: number,
): Promise<string | undefined> {
  const missing = rigMissing("archivemount", "zip", "tar");
  if (missing) {
    console.error(`Archives are left out: ${missing}`);
    return undefined;
  }
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const lux9 = byLux9(rig, mount);
  const others = [byCommand("archivemount", "archivemount -o readonly"), ...await ratarmount(work)];
  const cases = [
    { subject: lux9, files: files / 10 },
    ...[lux9, ...others].map((subject) => ({ subject, files })),
  ];
  const measured = new Map(FORMATS.map((format) => [format, cases.map((): Times[] => [])]));
  // Round 0 compiles the modules, and is not counted.
  for (let round = 0; round <= rounds; round++) {
    for (const count of new Set(cases.map(({ files }) => files))) {
      await writeArchives(rig.hostFolder, count, round);
    }
    for (const [format, found] of measured) {
      for (
        const [i, { subject, files }] of round % 2 ? [...cases.entries()] : [...cases.entries()].reverse()
      ) {
        if (round === 0 && i > 0) continue;
        await untilIdle(rig.node.pid);
        const times = await measure(subject, archiveOf(rig.hostFolder, files, round, format), files, round);
        if (round > 0) found[i].push(times);
        console.error(`${round}/${rounds} ${format} ${files} ${subject.name} ${JSON.stringify(times)}`);
      }
    }
    await sh('rm -rf "$1"/*', rig.hostFolder);
  }
  const rows = [...measured].flatMap(([format, found]) =>
    Object.entries(STEPS).map(([step, title]) => {
      const [tenth, ...ms] = found.map((times) =>
        median(times.map((one) => one[step as keyof typeof STEPS]))
      );
      const mark = (i: number) =>
        step === "all" && found[i + 1].some(({ isProjected }) => isProjected) ? "≈ " : "";
      const shown = ms.map((value, i) =>
        mark(i) + value.toLocaleString("en-US", { maximumSignificantDigits: 3 })
      );
      return [
        format,
        title,
        ...shown,
        (ms[0] / tenth).toFixed(1),
        ms[0] < ms[1] && ms[0] <= 11 * tenth ? "yes" : "**no**",
      ];
    })
  );
  return `Milliseconds for an archive of ${
    files.toLocaleString("en-US")
  } text files; medians of ${rounds} interleaved rounds. ` +
    `≈ is projected from the first ${ALL_MS_MAX / 1000} s.\n\n` +
    table([
      "archive",
      "",
      "Lux9",
      ...others.map(({ name }) => name),
      "Lux9, against a tenth of the files",
      "met",
    ], rows);
}

/** Only the row for all members of a zip. */
export async function measureZipMembers(work: string, rounds: number, files: number): Promise<string[][]> {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const cases = [byLux9(rig, mount), ...await ratarmount(work)].map((subject) => ({
    subject,
    ms: [] as number[],
  }));
  for (let round = 0; round <= rounds; round++) {
    await writeArchives(rig.hostFolder, files, round);
    for (const { subject, ms } of round % 2 ? cases : cases.toReversed()) {
      await untilIdle(rig.node.pid);
      const { all } = await measure(subject, archiveOf(rig.hostFolder, files, round, "zip"), files, round);
      if (round > 0) ms.push(all);
    }
  }
  const [own, peer = NaN] = cases.map(({ ms }) => median(ms) / 1000);
  return [[
    `all ${files} members of a zip`,
    `${own.toFixed(2)} s`,
    `ratarmount: ${peer.toFixed(2)} s`,
    (own / peer).toFixed(1),
  ]];
}

function byLux9(rig: Rig, mount: Mount): Subject {
  return {
    name: "Lux9",
    show: (archive) =>
      Promise.resolve(
        archive.replace(
          rig.hostFolder,
          `${mount.directory}/x/${archive.endsWith("zip") ? "zip" : "tar"}/host`,
        ),
      ),
  };
}

/** The first listing includes the mounting, in which the others read the archive. */
async function measure(subject: Subject, archive: string, files: number, round: number): Promise<Times> {
  await using stack = new AsyncDisposableStack();
  const began = performance.now();
  const folder = await subject.show(archive, stack);
  const listed = Number(await sh('find "$1" -type f | wc -l', folder));
  const listing = performance.now() - began;
  if (listed !== files) throw new Error(`${subject.name} lists ${listed} of ${files} files in ${archive}`);
  const timeOf = (index: number) => {
    const from = performance.now();
    const text = Deno.readTextFileSync(join(folder, pathOf(index)));
    const ms = performance.now() - from;
    if (text !== textOf(index, round)) {
      throw new Error(`${subject.name} misreads ${pathOf(index)} of ${archive}`);
    }
    return ms;
  };
  // The golden ratio spreads the rounds' members over the archive.
  const member = timeOf(Math.floor((round * 0.618) % 1 * files));
  let all = 0;
  let read = 0;
  while (read < files && all < ALL_MS_MAX) all += timeOf(read++);
  return { listing, member, all: all * files / read, isProjected: read < files };
}

function byCommand(name: string, command: string): Subject {
  return {
    name,
    async show(archive, stack) {
      const folder = `${archive}.${name}`;
      await Deno.mkdir(folder);
      stack.use(guard('fusermount3 -u -z "$1"', folder));
      await sh(`${command} "$1" "$2" >/dev/null 2>&1`, archive, folder);
      stack.defer(async () => void await sh('fusermount3 -u "$1"', folder));
      return folder;
    },
  };
}

/** From PyPI, into a virtual environment that stays. */
async function ratarmount(work: string): Promise<Subject[]> {
  const venv = join(work, "ratarmount");
  try {
    if (!existsSync(`${venv}/bin/ratarmount`)) {
      await sh('python3 -m venv "$1" && "$1/bin/pip" install --quiet "$2"', venv, RATARMOUNT);
    }
    return [byCommand("ratarmount", `'${venv}/bin/ratarmount'`)];
  } catch (thrown) {
    console.error(`ratarmount is left out: ${(thrown as Error).message}`);
    return [];
  }
}

async function writeArchives(folder: string, files: number, round: number): Promise<void> {
  const source = await Deno.makeTempDir({ dir: folder });
  const paths = Array.from({ length: files }, (_, index) => pathOf(index));
  for (const [index, path] of paths.entries()) {
    if (index % FILES_IN_FOLDER === 0) Deno.mkdirSync(join(source, path, ".."));
    Deno.writeTextFileSync(join(source, path), textOf(index, round));
  }
  Deno.writeTextFileSync(`${source}.list`, paths.join("\n") + "\n");
  await sh(
    'cd "$1"; zip -q -@ "$2" <"$1.list"; tar -cf "$3" -T "$1.list"; gzip -c "$3" >"$4"; rm -r "$1"',
    source,
    ...FORMATS.map((format) => archiveOf(folder, files, round, format)),
  );
}

function archiveOf(folder: string, files: number, round: number, format: Format): string {
  return join(folder, `${files}-${round}.${format}`);
}

function pathOf(index: number): string {
  return `folder${Math.floor(index / FILES_IN_FOLDER)}/file${index}.txt`;
}

/** Up to 6 kB of words, which gzip shrinks to about a third, as it does source code. */
function textOf(index: number, round: number): string {
  let state = index * 7919 + round * 104_729 + 1;
  const next = () => state = state * 48_271 % 2_147_483_647;
  return Array.from({ length: next() % 800 }, () => ((next() % 30) * (next() % 30) * 1_000_003).toString(36))
    .join(" ");
}
