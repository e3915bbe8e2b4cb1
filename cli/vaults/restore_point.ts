/** `lux9 vault restore` with `--at`, `--path` or `--to`. */
import { dirname } from "node:path";
import { remoteSide } from "../../9p/client/copy/mod.ts";
import type { CopySide, Tree } from "../../9p/mod.ts";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { syncFileSystem } from "../../os/libc/mod.ts";
import { isWithin, joinPath } from "../../os/mod.ts";
import { volumeChoiceText } from "../../services/vaults/volume_choice_text.ts";
import { machineOf, type Point } from "../../services/vaults/head/mod.ts";
import {
  ContentsLost,
  type Extracted,
  extractPoint,
  type IncompleteFile,
  incompleteFiles,
  type RestorePoints,
} from "../../services/vaults/points/mod.ts";
import { COMPANIONS } from "../../state/store/sqlite_files.ts";
import { would } from "../base/command_line/dry_run.ts";
import { machineSide } from "../copy/machine_side.ts";
import { Exit } from "../base/exit.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { progress } from "../base/terminal/mod.ts";
import { Pace } from "../../services/jobs/pace.ts";
import { momentText } from "../base/text/field_text.ts";
import { choosePoint, passedOver } from "./choose_point.ts";
import { olderVersionText, unfinishedText } from "./incomplete_text.ts";
import { type PointsOptions, withPoints } from "./open_points.ts";
import { marksOf, pointRow } from "./point_text.ts";
import { restoreShortage } from "../../services/vaults/archive/restore_shortage.ts";
import { diskAt } from "../../services/space/disk_space.ts";
import { allocatedAt } from "../../services/space/local_files.ts";
import { reportShortage } from "../../services/jobs/report_shortage.ts";
import { markRestored } from "../../services/folders/plain_copy.ts";
import { homeOf } from "../base/home.ts";
import { volumeFolder } from "../../node/home/mod.ts";
import { forgetReplacedPacks } from "../../services/vaults/objects/mod.ts";
import { pointGapText } from "../../lib/stages/mod.ts";
import { trustIn } from "../../services/vaults/archive/restored_entry.ts";
import { rightsForVolume, rightsWarnings } from "./restore_rights.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import type { Entries } from "../../services/vaults/archive/parts.ts";

const NAMES_SHOWN = 10;

export interface PointOptions extends PointsOptions {
  at?: string;
  path?: string[];
  to?: string;
  as?: string;
}

export function restorePoint(
  volume: string | undefined,
  vault: string,
  options: PointOptions,
): Promise<void> {
  return withPoints(volume, vault, options, async (volumes, signal) => {
    if (volumes.length > 1) {
      const names = volumes.map(({ points }) => points.head.name);
      const choices = new Set(names).size === names.length
        ? names
        : volumes.map(({ folder, points: { head } }) =>
          volumeChoiceText(folder, { ...head, machine: machineOf(head) })
        );
      throw new Exit(
        "usage",
        visible(`${vault} has several volumes: write one of ${choices.join(", ")} before it`),
      );
    }
    const [{ points }] = volumes;
    const all = await points.list();
    const point = choosePoint(all, options.at, new Date());
    const { entries, parents } = await entriesAt(points, point, options.path);
    const name = options.as ?? points.head.name;
    if (options.dryRun) {
      return would([`restore ${describe(point)} to ${options.to ?? `the new volume ${name}`}`], options.json);
    }
    const incomplete = await incompleteFiles(points, all, point, entries);
    for (const { path, kind, earlier } of incomplete) {
      if (kind === "lost" && earlier) entries.set(path, earlier.entry);
    }
    await checkFits(points, entries, name, options);
    const trust = trustIn(point, points.head);
    const pace = new Pace();
    const extractTo = async (side: CopySide, folder: string) => {
      const extracted = await extractPoint(points, entries, {
        side,
        folder,
        signal,
        trust,
        parents,
        onProgress: (bytes, bytesAll) => progress.tell(pace.text(bytes, bytesAll)),
      }).finally(() => progress.end());
      if (options.to !== undefined) await syncFileSystem(folder);
      if (points.vault.objects.damage.size > 0) await forgetReplacedPacks(points.vault);
      const warnings = options.to === undefined
        ? await rightsForVolume(name, entries, trust, options)
        : rightsWarnings(extracted, folder);
      report({ points, all, point, vault, folder, extracted, incomplete, warnings }, options);
    };
    if (options.to === undefined) {
      return await withNode(
        options,
        async (tree) => {
          const path = await emptyVolume(tree, name);
          if (options.addr === undefined) await markRestored(volumeFolder(homeOf(options.home), name));
          await extractTo(remoteSide(tree), path);
        },
      );
    }
    // Only the folder itself is private, until it gets the mode that the point has for it.
    await Deno.mkdir(dirname(options.to), { recursive: true });
    await Deno.mkdir(options.to, { recursive: true, mode: 0o700 });
    using machine = machineSide();
    await extractTo(machine, await Deno.realPath(options.to));
  });
}

async function checkFits(
  points: RestorePoints,
  entries: Entries,
  volume: string,
  { to, home, addr }: PointOptions,
): Promise<void> {
  const isVolume = to === undefined;
  if (isVolume && addr !== undefined) return;
  const folder = to ?? volumeFolder(homeOf(home), volume);
  const shortage = await restoreShortage(entries, (id) => points.chunk(id), {
    disk: diskAt(folder, { usesReserve: !isVolume }),
    isVolume,
    begunBytes: () => allocatedAt(folder),
  });
  reportShortage(TERMINAL, shortage, [
    "lux9 vault restore with --path PATH restores a part, and with --to FOLDER it writes to another disk",
  ]);
}

/** The entries at and below these paths of the volume, and those of the folders above them. An SQLite database comes with its journals. */
async function entriesAt(
  points: RestorePoints,
  point: Point,
  paths = [""],
): Promise<{ entries: Entries; parents: Map<string, Uint8Array> }> {
  const tops = paths.map((path) => joinPath("/", path).replace(/^\/$/, ""));
  const above = tops.flatMap(foldersAbove).filter((path) => !tops.some((top) => isWithin(path, top)));
  const entries = await points.entries(
    point,
    tops.flatMap((top) => top === "" ? [top] : [top, ...COMPANIONS.map((end) => top + end)]),
    above,
  );
  const parents = new Map(
    above.filter((path) => entries.has(path)).map((path) => [path, entries.get(path)!]),
  );
  for (const path of above) entries.delete(path);
  const missing = paths.filter((_, i) => !entries.has(tops[i]));
  if (missing.length === 0 || entries.size > 0 && points.problems.size > 0) return { entries, parents };
  const names = (await points.entries(point, [""])).keys().filter((each) => each.lastIndexOf("/") === 0)
    .toArray()
    .sort();
  const shown = names.slice(0, NAMES_SHOWN).map((name) => name.slice(1)).join(", ") +
    (names.length > NAMES_SHOWN ? ", …" : "");
  throw new Exit(
    "failed",
    visible([
      `There is no ${missing.join(" and no ")} in ${describe(point)}`,
      `--path begins at the top of the volume, which has ${
        shown || "nothing"
      }, and --at chooses an earlier point`,
      ...points.problems,
    ].join(". ")),
  );
}

/** Without the top of the volume. */
function foldersAbove(path: string): string[] {
  return Array.from(path.matchAll(/(?<!^)\//g), ({ index }) => path.slice(0, index));
}

/** Returns the path of a volume without files, which it creates if need be. */
async function emptyVolume(tree: Tree, name: string): Promise<string> {
  const find = async () => (await volumesOf(tree)).find((volume) => volume.name === name);
  if (!await find()) await order(tree, ["volume", "create", name], "/ctl");
  const { at: [path], copies = [] } = (await find())!;
  if (path && copies.length <= 1 && (await Array.fromAsync(tree.list(path))).length === 0) return path;
  throw new Exit(
    "failed",
    visible(`This node has a volume ${name}: choose another name with --as, or a folder with --to`),
  );
}

function describe(point: Point): string {
  const row = pointRow(point);
  return `the state of ${momentText(row.time)} (${
    [row.id, row.node && `by ${row.node}`, marksOf(row)].filter(Boolean).join(", ")
  })`;
}

interface Outcome {
  readonly points: RestorePoints;
  readonly all: readonly Point[];
  readonly point: Point;
  readonly vault: string;
  readonly folder: string;
  readonly extracted: Extracted;
  readonly incomplete: readonly IncompleteFile[];
  readonly warnings: readonly string[];
}

/** Exits with 1 unless every file is there, in the version that the point names, and none is an unfinished copy. */
function report(
  { points, all, point, vault, folder, extracted, incomplete, warnings }: Outcome,
  { json, at }: PointOptions,
): void {
  const { files, bytes, failures, lost } = extracted;
  const volume = points.head.name;
  const failed = new Set(failures.map(({ path }) => path));
  const { lost: withoutContents = [], unfinished = [], growing = [] } = Object.groupBy(
    incomplete.filter(({ path }) => !failed.has(path)),
    ({ kind }) => kind,
  );
  const older = withoutContents.flatMap(({ path, earlier }) =>
    earlier ? [olderVersionText(path, earlier.point)] : []
  );
  const problems = [
    ...points.problems,
    ...failures.map(({ path, reason }) => `${path.slice(1)}: ${reason}`),
    ...older,
    ...unfinished.map(unfinishedText),
  ];
  const untrusted = passedOver(all, point, at, new Date());
  const incidents = [
    points.vault.objects.damageText,
    ...point.gaps?.map(pointGapText) ?? [],
    ...growing.map(unfinishedText),
    point.isRemnant &&
    "This restore point has expired, and only has the last complete versions of some files",
    ...warnings,
    ...Array.from(lost, ([what, count]) => `A file could not keep ${what} (${counted(count, "time")})`),
    untrusted &&
    `The vault also has ${
      describe(untrusted)
    }, which was not merged, as after a takeover or a revocation: --at ${untrusted.id} restores that`,
  ].filter((line) => typeof line === "string");
  if (json) {
    printJson([{ volume, vault, ...pointRow(point), files, bytes, at: [folder], problems, incidents }]);
  } else {
    for (const line of [...incidents, ...problems]) warn(visible(line));
    if (problems.some((line) => line.includes(new ContentsLost().message))) {
      warn(
        "Another restore point may have such a file: list them with lux9 vault history, and choose one with --at",
      );
    }
    const left = failures.length > 0 ? `; ${counted(failures.length, "name")} could not be restored` : "";
    const outdated = older.length > 0 ? `; ${counted(older.length, "file")} in an older version` : "";
    print(
      visible(
        `${volume} in ${vault}: ${describe(point)}, ${counted(files, "file")}, ${
          bytesText(bytes)
        }, restored to ${folder}${left}${outdated}`,
      ),
    );
  }
  if (problems.length > 0) throw new Exit("failed", "");
}
