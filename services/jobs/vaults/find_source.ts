import { relative, resolve } from "node:path";
import {
  addExclusions,
  type BackupExclusions,
  EXCLUSIONS_MAX,
  INCLUSIONS_MAX,
} from "../../../lib/backup_exclusions.ts";
import type { Tree } from "../../../9p/mod.ts";
import { volumesOf, type VolumeStatus } from "../../../faces/client/control/mod.ts";
import { withUserFolder } from "../../../node/users/mod.ts";
import { Exit, ignoreErrnoSync, isWithin, statIfThere } from "../../../os/mod.ts";
import { checkPlace } from "../../folders/check_place.ts";
import { realPathBeside } from "../../folders/real_path.ts";
import { FOLDER_ENTRY, type FolderEntry } from "../../folders/settings.ts";
import { type Survey, surveyFolder } from "../../folders/survey_folder.ts";
import { localHomeOf } from "../../space/copy_space.ts";
import { vaultsOf } from "./client.ts";
import { sharedVolumesOf } from "../mesh/order_mesh.ts";
import { foldersOf } from "../folders/folder_files.ts";
import { formerSyncOf, type RemovedFolder } from "../folders/removed_folders.ts";
import { backupNameOf } from "../folders/volume_name.ts";
import { readMounts, realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { spellingIn, spellingsOf } from "../../folders/spellings.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import { escapeGlob } from "../../../lib/text/glob.ts";
import { inVolume } from "../volume_path.ts";
import type { FrontEnd } from "../front_end.ts";

/** They must fit one line of `/vaults.ctl`. */
const EXCLUSIONS_BYTES_MAX = 100_000;
const SHOWN_PATTERNS_MAX = 10;

export interface SourceOptions {
  readonly thin?: boolean;
  readonly exclude?: readonly string[];
  readonly excludeCaches?: boolean;
  readonly includeIgnored?: readonly string[];
  readonly twoWay?: boolean;
  readonly takeOver?: boolean;
  /** The exclusions of the backup that the folder takes over. */
  readonly inherited?: BackupExclusions;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

/** The folders and volumes that the node has before the command. */
export interface Known {
  readonly home: string | undefined;
  readonly folders: readonly FolderEntry[];
  readonly volumes: readonly VolumeStatus[];
  /** The names of the volumes that the mesh shares. */
  readonly shared?: readonly string[];
  readonly vaults?: readonly {
    readonly volume: string;
    readonly vault: string;
    readonly lostFolders?: readonly FolderEntry[];
  }[];
  /** How the folder that the command names was synced, before it was removed. */
  readonly former?: RemovedFolder;
}

export interface Source {
  readonly volume: string;
  /** The folder's entry does not exist yet. Neither does the volume, unless the folder takes over a backup. */
  readonly isNew?: boolean;
  /** The folder has left lux9.yaml, and returns to the volume that it had. */
  readonly isReturning?: boolean;
  /** The folder's settings, if the node has to add or change them. */
  readonly entry?: FolderEntry;
  /** The synced folder that has the named folder, or that fills the named volume. */
  readonly top?: string;
  /** If the user has named a folder: its path and its files. */
  readonly named?: { readonly folder: string; readonly survey: Survey };
}

/** Finds what the first argument of `lux9 vault add` means, and changes nothing. `vault` is the vault's path, if it has one. */
export function findSource(
  ui: FrontEnd,
  what: string,
  vault: string | undefined,
  options: SourceOptions,
  known: Known,
): Source {
  const isDirectory = namesDirectory(what);
  if (meansVolume(what, known)) return volumeSource(ui, what, vault, isDirectory, options, known);
  if (!isDirectory) throw failure(`${what} is not a folder: name one, or a volume without a slash`);
  const folder = knownSpelling(what, known);
  const synced = syncedFolderOf(folder, known);
  const source = synced
    ? syncedSource(ui, synced, options, known)
    : returningSource(ui, folder, vault, options, known) ?? newSource(ui, folder, vault, options, known);
  const { folder: top, backup } = source.entry ?? synced!;
  checkVaultsStayOut(source.entry ?? synced!, source.volume, vault, known);
  const only = relative(realFolder(top), folder);
  const survey = surveyFolder(realFolder(top), {
    home: known.home,
    backup,
    only,
    opensFiles: options.dryRun,
  });
  const gap = survey.leftOut.find(({ path }) => path === "." || isWithin(`/${only}`, `/${path}`));
  if (gap) {
    throw failure(`${folder} would not be backed up, since ${top} leaves out ${gap.path}: ${gap.reason}`);
  }
  // A pattern may match only outside the directory that the user has named.
  const whole = only !== "" && survey.unmatchedPatterns.length > 0
    ? surveyFolder(realFolder(top), { home: known.home, backup })
    : survey;
  const { unmatchedPatterns } = whole;
  warnOfUnmatched(ui, top, unmatchedPatterns);
  return { ...source, top, named: { folder, survey: { ...survey, unmatchedPatterns } } };
}

/** The volume that `what` names, or that the synced folder of that name fills. */
export function knownVolumeOf(what: string, known: Known): string | undefined {
  if (meansVolume(what, known)) return what;
  const synced = namesDirectory(what) ? syncedFolderOf(knownSpelling(what, known), known) : undefined;
  return synced && inVolume(known.volumes, synced.path).volume.name;
}

/** The real path of `what`, if `findSource` would make a new backup folder of it. */
export function unsyncedFolder(what: string, known: Known): string | undefined {
  if (meansVolume(what, known) || !namesDirectory(what)) return undefined;
  const folder = knownSpelling(what, known);
  return syncedFolderOf(folder, known) || lostFolderOf(folder, undefined, known) ? undefined : folder;
}

/** The source with other settings for the backup folder `entry`. */
export function withSettings(
  source: Source,
  { folder, path, direction }: FolderEntry,
  backup: FolderEntry["backup"],
  { dryRun }: SourceOptions,
  known: Known,
): Source {
  const entry = checked({ folder, path, direction, thin: source.entry?.thin, backup });
  checkVaultsStayOut(entry, source.volume, undefined, known);
  if (source.named === undefined) return { ...source, entry };
  const survey = surveyFolder(realFolder(folder), { home: known.home, backup, opensFiles: dryRun });
  const { unmatchedPatterns } = source.named.survey;
  return { ...source, entry, named: { ...source.named, survey: { ...survey, unmatchedPatterns } } };
}

/** The real path of a folder. If a bind mount shows it at several, this is the one by which the node syncs it. */
function knownSpelling(what: string, known: Known): string {
  const spellings = spellingsOf(realFolder(what), readMounts());
  return spellings.find((path) => syncedFolderOf(path, known)) ?? spellings[0];
}

function namesDirectory(what: string): boolean {
  return ignoreErrnoSync(["EACCES"], () => statIfThere(what))?.isDirectory === true;
}

function meansVolume(what: string, { volumes }: Known): boolean {
  const isVolume = what === "data" || volumes.some(({ name }) => name === what);
  return !what.includes("/") && (isVolume || !namesDirectory(what));
}

/** A part of a backup folder gets a backup of its own, so that the new vault does not store all the rest. */
function syncedFolderOf(folder: string, { folders }: Known): FolderEntry | undefined {
  return folders.find((one) => {
    const real = realPathBeside(one.folder, folder);
    return one.backup ? real === folder : isWithin(folder, real);
  });
}

/** Such a pattern is kept, since it may be meant for later files. But a mistyped one lets private files into the vault. */
function warnOfUnmatched(ui: FrontEnd, folder: string, patterns: readonly string[]): void {
  if (patterns.length === 0) return;
  const shown = patterns.slice(0, SHOWN_PATTERNS_MAX).map(shellWord).join(", ");
  const more = patterns.length > SHOWN_PATTERNS_MAX
    ? ` and ${patterns.length - SHOWN_PATTERNS_MAX} more`
    : "";
  const subject = patterns.length === 1
    ? `The pattern ${shown} matches`
    : `The patterns ${shown}${more} match`;
  ui.warn(
    visible(
      `${subject} nothing that would be backed up from ${folder}. To exclude an existing file or directory, give its full path`,
    ),
  );
}

function volumeSource(
  ui: FrontEnd,
  volume: string,
  vault: string | undefined,
  isDirectory: boolean,
  options: SourceOptions,
  known: Known,
): Source {
  const folders = known.folders.filter(({ path }) =>
    ignoreErrnoSync(["EINVAL"], () => inVolume(known.volumes, path).volume.name) === volume
  );
  // The web UI has no working directory.
  if (isDirectory && !ui.hasForms && isOtherFolder(realFolder(volume), folders, known)) {
    throw new Exit(
      "usage",
      visible(
        `${volume} names both a volume and the folder ${
          resolve(volume)
        }. For the folder, write ./${volume}. ` +
          "For the volume, run the command in another directory",
      ),
    );
  }
  const own = folders.find(({ backup }) => backup) ?? (folders.length === 1 ? folders[0] : undefined);
  if (
    options.thin || options.exclude || options.excludeCaches || options.includeIgnored ||
    options.twoWay === false && !own
  ) {
    throw new Exit(
      "usage",
      `${
        options.thin ? "--thin is" : "--exclude, --exclude-caches, --include-ignored and --no-two-way are"
      } for a folder: write its path with a slash, such as ./Photos`,
    );
  }
  if (own) checkVaultsStayOut(own, volume, vault, known);
  return { volume, top: own?.folder, entry: own && changedEntry(own, options) };
}

/** False for a folder that may have a volume's own files: one of its `folders`, the data directory, or a place in a mount. */
function isOtherFolder(real: string, folders: readonly FolderEntry[], { home }: Known): boolean {
  if (folders.some(({ folder }) => isWithin(real, realFolder(folder)))) return false;
  if (home !== undefined && isWithin(realFolder(home), real)) return false;
  const type = readMounts().findLast(({ path }) => isWithin(real, path))?.type;
  return type !== "fuse.lux9" && type !== "9p" && type !== "fuse";
}

/** A vault may lie in its own folder if an ignore rule keeps it out. Without that rule, it would store itself until the disk is full. */
function checkVaultsStayOut(
  { folder, backup }: FolderEntry,
  volume: string,
  added: string | undefined,
  { vaults = [] }: Known,
): void {
  const paths = [added, ...vaults.filter((row) => row.volume === volume).map(({ vault }) => vault)];
  for (const dir of backup?.includeIgnored ?? []) {
    const included = `${realFolder(folder)}/${dir}`;
    const inside = paths.find((path) => path?.startsWith("/") && isWithin(realFolder(path), included));
    if (inside === undefined) continue;
    throw failure(
      `${inside} is inside ${included}, so with its ignored files the vault would store itself: keep the vault outside that folder`,
    );
  }
}

function syncedSource(ui: FrontEnd, synced: FolderEntry, options: SourceOptions, known: Known): Source {
  const { name } = inVolume(known.volumes, synced.path).volume;
  if (synced.direction === "receive-only") {
    throw failure(
      `${synced.folder} only receives, so its own changes would not be backed up. lux9 vault add ${
        shellWord(name)
      } VAULT stores the volume`,
    );
  }
  if (!options.json && !synced.backup) {
    ui.note(
      visible(`${synced.folder} is synced with ${synced.path}, so the vault stores the whole volume ${name}`),
    );
  }
  return { volume: name, entry: changedEntry(synced, options) };
}

/** Undefined if the options change nothing. An ordinary folder becomes a backup folder only on request. */
function changedEntry(before: FolderEntry, options: SourceOptions): FolderEntry | undefined {
  const { folder, path, direction } = before;
  const isBackup = before.backup !== undefined || options.twoWay === false || options.takeOver;
  if (!isBackup && (options.exclude || options.excludeCaches || options.includeIgnored)) {
    throw failure(
      `${folder} is a synced folder, which leaves out only what .lux9ignore names. To make it a backup folder, add --no-two-way`,
    );
  }
  const earlier = { ...before.backup, ...addExclusions(before.backup ?? {}, options.inherited ?? {}) };
  const backup = isBackup ? backupSettings(folder, options, earlier) : undefined;
  const thin = options.thin && !before.thin || undefined;
  if (!thin && JSON.stringify(backup) === JSON.stringify(before.backup)) return undefined;
  return checked({ folder, path, direction, thin, backup });
}

/** The settings and the volume that a vault remembers for a folder which has left lux9.yaml. The memory of `vault` comes first. */
function lostFolderOf(
  folder: string,
  vault: string | undefined,
  { vaults = [], volumes }: Known,
): { volume: string; lost: FolderEntry } | undefined {
  const rows = [...vaults.filter((row) => row.vault === vault), ...vaults];
  for (const { volume, lostFolders = [] } of rows) {
    const lost = lostFolders.find((one) => realPathBeside(one.folder, folder) === folder);
    if (lost && volumes.some(({ name }) => name === volume)) return { volume, lost };
  }
  return undefined;
}

/** A new volume would store all files again, including those that the folder's backup has always left out. */
function returningSource(
  ui: FrontEnd,
  folder: string,
  vault: string | undefined,
  options: SourceOptions,
  known: Known,
): Source | undefined {
  const { former } = known;
  // A takeover asks for another backup than the one that the folder has had here.
  const removed = former?.entry.backup && !options.takeOver
    ? { volume: former.volume, lost: { ...former.entry, folder, thin: undefined } }
    : undefined;
  const found = lostFolderOf(folder, vault, known) ?? removed;
  if (found === undefined) return undefined;
  const { volume, lost } = found;
  checkVaultIsOutside(folder, vault);
  const entry = { ...lost, ...changedEntry(lost, options), thin: lost.thin || options.thin };
  if (known.home !== undefined) checkPlace(entry, known.folders, known.home);
  if (!options.json) {
    const text = entry.backup
      ? `${folder} continues its backup ${volume}, with its earlier settings`
      : `${folder} syncs with ${lost.path} again, and the vault stores the whole volume ${volume}`;
    ui.note(visible(text));
  }
  return { volume, isReturning: true, entry };
}

function checkVaultIsOutside(folder: string, vault: string | undefined): void {
  if (vault === undefined || !isWithin(realFolder(vault), folder)) return;
  throw failure(
    `${vault} is inside ${folder}, so the vault would store itself: choose a folder on another disk`,
  );
}

function newSource(
  ui: FrontEnd,
  folder: string,
  vault: string | undefined,
  options: SourceOptions,
  known: Known,
): Source {
  checkVaultIsOutside(folder, vault);
  const wanted = backupNameOf(folder);
  const volume = freeName(known.volumes, wanted);
  const [namesake] = known.volumes.find(({ name }) => name === wanted)?.at ?? [];
  if (namesake && !options.takeOver) {
    ui.note(
      visible(
        `This node has a volume ${wanted}, so the folder gets the new volume ${volume}. To go on with a restored volume instead, use lux9 folder add FOLDER ${
          shellWord(namesake)
        }`,
      ),
    );
  }
  const entry = checked({
    folder,
    path: `/vol/${volume}`,
    thin: options.thin,
    backup: backupSettings(folder, options, options.inherited),
  });
  if (known.home !== undefined) checkPlace(entry, known.folders, known.home);
  return { volume, isNew: true, entry };
}

/** Patterns add up, so that a second command cannot upload files that the first has excluded. */
function backupSettings(
  folder: string,
  options: SourceOptions,
  before: FolderEntry["backup"] = {},
): FolderEntry["backup"] {
  const added = {
    exclude: options.exclude?.map((pattern) => patternIn(folder, pattern)),
    excludeCaches: options.excludeCaches,
    includeIgnored: options.includeIgnored?.map((path) => directoryIn(folder, path)),
  };
  return {
    ...addExclusions(before, added),
    ...(options.twoWay ?? before.twoWay) && { twoWay: true },
  };
}

/** The path from the top of the folder to a directory that `--include-ignored` names. */
function directoryIn(folder: string, path: string): string {
  const top = realFolder(folder);
  const real = spellingIn(top, realFolder(withUserFolder(path)), readMounts());
  if (real !== undefined && real !== top && statIfThere(real)?.isDirectory) return relative(top, real);
  throw new Exit(
    "usage",
    visible(
      `--include-ignored ${path} is no directory inside ${folder}: give the path of a synced folder in it`,
    ),
  );
}

/** Turns a path of the machine, such as `~/Downloads`, into a pattern from the top of the folder. As typed it would match nothing. */
function patternIn(folder: string, pattern: string): string {
  if (!/^(~|\.\.?)?\//.test(pattern)) return pattern;
  const path = resolve(withUserFolder(pattern));
  const names = path.split("/");
  const spellings = spellingsOf(realFolder(folder), readMounts());
  // The path may reach the folder through a symlink, and its rest may have wildcards.
  for (let end = 2; end < names.length; end++) {
    const above = names.slice(0, end).join("/");
    const real = ignoreErrnoSync(["ENOENT", "ENOTDIR", "EACCES"], () => Deno.realPathSync(above));
    if (real === undefined || !spellings.includes(real)) continue;
    return escapeExisting(real, names.slice(end)) + (pattern.endsWith("/") ? "/" : "");
  }
  if (pattern.startsWith("/")) return pattern;
  throw new Exit(
    "usage",
    visible(`--exclude ${pattern} is not inside ${folder}: write /NAME for a name at its top`),
  );
}

/** The pattern for a path below the folder. Its names stand for themselves as far as they exist, and the others keep their wildcards. */
function escapeExisting(folder: string, names: readonly string[]): string {
  let path = folder;
  let pattern = "";
  for (const name of names) {
    path += `/${name}`;
    const found = ignoreErrnoSync(
      ["ENOENT", "ENOTDIR", "EACCES", "ELOOP", "ENAMETOOLONG"],
      () => Deno.lstatSync(path),
    );
    pattern += `/${found ? escapeGlob(name) : name}`;
  }
  return pattern;
}

function checked(entry: FolderEntry): FolderEntry {
  const exclude = entry.backup?.exclude ?? [];
  const bytes = new TextEncoder().encode(JSON.stringify(exclude)).length;
  if (exclude.length > EXCLUSIONS_MAX || bytes > EXCLUSIONS_BYTES_MAX) {
    throw new Exit(
      "usage",
      `--exclude: the folder would have ${exclude.length} patterns of ${bytes} bytes; the limit is ${EXCLUSIONS_MAX} patterns ` +
        `and ${EXCLUSIONS_BYTES_MAX} bytes. Use wildcards, or move patterns to .lux9ignore files`,
    );
  }
  const included = entry.backup?.includeIgnored?.length ?? 0;
  if (included > INCLUSIONS_MAX) {
    throw new Exit(
      "usage",
      `--include-ignored: the folder would have ${included} directories; the limit is ${INCLUSIONS_MAX}. Name a directory above them`,
    );
  }
  const [issue] = FOLDER_ENTRY.safeParse(entry).error?.issues ?? [];
  if (issue === undefined) return entry;
  if (issue.path[0] === "backup") throw new Exit("usage", `--exclude: ${issue.message}`);
  throw failure(`${entry.folder} cannot be backed up as one folder: add the folders in it`);
}

function freeName(volumes: readonly VolumeStatus[], wanted: string): string {
  let name = wanted;
  for (let i = 2; name === "data" || volumes.some((one) => one.name === name); i++) name = `${wanted}-${i}`;
  return name;
}

function failure(text: string): Exit {
  return new Exit("failed", visible(text));
}

/** `what` is the first argument of the command. */
export async function knownOf(tree: Tree, what?: string): Promise<Known> {
  // Its refusal says best why somebody may not use vaults.
  const { vaults } = await vaultsOf(tree);
  const folders = await foldersOf(tree);
  return {
    home: await localHomeOf(tree),
    folders,
    shared: folders.some(({ backup }) => backup) ? await sharedVolumesOf(tree) : [],
    volumes: await volumesOf(tree),
    vaults,
    former: what !== undefined && namesDirectory(what)
      ? await formerSyncOf(tree, realFolder(what))
      : undefined,
  };
}
