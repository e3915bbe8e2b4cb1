import { namesOf, remoteSide } from "../../../9p/mod.ts";
import { Files } from "../../../faces/client/files/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError, resolvePath } from "../../../os/mod.ts";
import type { Command } from "../../base/command_line/command.ts";
import { whereWords } from "../../../services/jobs/where_words.ts";
import { machineSide } from "../../copy/machine_side.ts";
import { transfer } from "../../copy/transfer.ts";
import { Exit } from "../../base/exit.ts";
import { TIMES_HELP } from "../moment.ts";
import { interruptible } from "../../base/interrupt.ts";
import { note, print, printJson, printLines, shellWord, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { locate, treePath } from "../../base/paths/locate.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { confirmed } from "../../base/terminal/confirmed.ts";
import { cleanPath } from "../../base/tree_paths.ts";
import {
  isLoss,
  journalSuffixes,
  type Past,
  pastOf,
  type PathChange,
  pathChanges,
  RestoreJob,
  type Source,
} from "../../../faces/client/restore/mod.ts";
import { listRecent } from "./recent.ts";
import { historyOf } from "../../../faces/client/history/mod.ts";
import { explainChoice } from "./explain_choice.ts";
import { lostFilesFailure } from "../lost_files.ts";
import { exitOnRefusal, PRINTED_NOTICES } from "../../base/terminal/job_messages.ts";
import { progress } from "../../base/terminal/mod.ts";
import { syncedFolders } from "../../../services/history/synced_folders.ts";
import { checkLinkTarget } from "./check_link_target.ts";
import { sourceOf } from "./source_of.ts";
import { foldersOf } from "../../../services/jobs/folders/folder_files.ts";

interface Options extends ConnectAndJsonOptions {
  readonly to?: string;
  readonly exact?: boolean;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** The output of `--json`. */
interface Report {
  /** Files of a thin folder whose contents no connected node or vault has. */
  readonly notRestored?: readonly string[];
  readonly path: string;
  readonly changes: readonly PathChange[];
  readonly undo?: string;
}

const USE = { changes: true, isStrict: true, needsVolume: true, keepsLink: true };
const WORDS = {
  create: ["Brought back", "Would bring back"],
  replace: ["Replaced", "Would replace"],
  remove: ["Removed", "Would remove"],
};

export function define(command: Command): void {
  withConnectOptions(command)
    .argument(
      "[path]",
      "a file or folder, also a removed one (default: list the files that were removed or replaced lately)",
    )
    .argument("[when]", "a time, a snapshot, or @VERSION of lux9 history")
    .option("--to <new>", "write a copy there instead")
    .option("--exact", "also remove the files that were made since WHEN")
    .option("-y, --yes", "do not ask before replacing several files")
    .option("--dry-run", "show the changes without making them")
    .option("--json", "as JSON")
    .details(`
Without WHEN, a deleted file or folder comes back as it last was, a file goes back one version, and a folder that exists gets
its deleted files. Nothing outside the path changes.

${TIMES_HELP}

For a held deletion use lux9 folder revert, for a lost disk lux9 vault restore, and for a setting lux9 rollback.

Examples:
  lux9 restore
  lux9 restore ~/Documents/plan.md
  lux9 restore ~/Documents yesterday --dry-run
  lux9 restore plan.md @1042 --to old-plan.md`)
    .action((given: string | undefined, when: string | undefined, options: Options) =>
      run(given, when, options).catch(exitOnRefusal)
    );
}

async function run(given: string | undefined, when: string | undefined, typed: Options): Promise<void> {
  const { to, exact } = typed;
  if ([given, when, to].includes("")) throw new Exit("usage", "An argument is empty: is a variable not set?");
  if (exact && when === undefined) throw new Exit("usage", "--exact needs a path, and a time or a snapshot");
  if (to !== undefined && given === undefined) throw new Exit("usage", "--to needs the path to restore");
  const { paths: [located], connectOptions } = await locate(given === undefined ? [] : [given], typed, USE);
  const options = { ...typed, ...connectOptions };
  await using tree = await connectToNode(connectOptions);
  await restore(new Files(tree), { given, located, when }, options).catch(async (thrown) => {
    // Only the owner may read the list of synced folders.
    const needsOwner = errnoOf(thrown) === Errno.EACCES && !await ignoreErrno(["EACCES"], foldersOf(tree));
    if (!needsOwner) throw thrown;
    throw new NineError(
      "EACCES",
      "lux9 restore needs the rights of the node's owner. Restore your own files under History in the web UI, or ask the owner",
    );
  });
}

async function restore(
  files: Files,
  { given, located, when }: Record<"given" | "located" | "when", string | undefined>,
  options: Options,
): Promise<void> {
  const { tree } = files;
  const { to } = options;
  if (located === undefined) return await listRecent(files, options.json);

  let path = cleanPath(located);
  const versioned = when === undefined && /^(.*[^/])(@\d+)$/s.exec(path);
  if (versioned && !await ignoreErrno(["ENOENT", "EOPNOTSUPP"], historyOf(tree, path))) {
    [, path, when] = versioned;
  }
  const argumentsText = (words: readonly string[]) => words.map(shellWord).join(" ") + whereWords(options);
  const job = new RestoreJob({
    files,
    isOwner: true,
    folders: syncedFolders(tree, { isOnNode: options.addr === undefined, argumentsText }),
    notices: PRINTED_NOTICES,
    onProgress: (path) => progress.tell(visible(path)),
    argumentsText,
  });
  await job.begin(path).catch((thrown) => {
    if (to === undefined) throw thrown;
  });
  const past = await ignoreErrno(["EOPNOTSUPP"], pastOf(files, path));
  if (past === undefined) {
    throw new Exit(
      "failed",
      `${visible(given!)} has no history: only volumes, synced folders and links have one. ` +
        "For a setting use lux9 rollback, and for a lost disk lux9 vault restore",
    );
  }
  const source = await sourceOf(files, past, when);
  await explainChoice(files, past, source, when, options);
  const report = to === undefined
    ? await inPlace(job, past, source, when, options)
    : await asCopy(job, past, source, to, options);
  try {
    if (!options.dryRun) await job.verify(report.path, report.changes);
  } finally {
    show(report, options);
  }
  if (report.notRestored) throw lostFilesFailure(report.notRestored);
}

async function inPlace(
  job: RestoreJob,
  past: Past,
  source: Source | undefined,
  when: string | undefined,
  options: Options,
): Promise<Report> {
  const { files } = job.context;
  const { path } = past;
  const isExact = options.exact === true;
  const plan = await job.plan(past, source, isExact ? "exact" : "replace");
  const changes = pathChanges(plan);
  const lost = changes.filter(isLoss);
  if (source && when && changes.length === 0) await checkLinkTarget(files, past, source, when, options);
  if (options.dryRun || changes.length === 0) return { path, changes };
  await job.check(plan);
  if (lost.length > 1) {
    const effect = `${isExact ? "replaces or removes" : "replaces"} ${counted(lost.length, "file")} in ${
      visible(path)
    }`;
    confirmed(`This ${effect}. Go on?`, options.yes, `Nothing was restored, as it ${effect}`);
  }
  const before = await job.save(plan);
  const isClear = await treePath(path, options, USE).then((found) => found === path, () => false);
  const undo = `lux9 restore ${shellWord(isClear ? path : `/${path}`)} ${before} --exact${
    changes.length > 1 ? " --yes" : ""
  }${whereWords(options)}`;
  const applied = await interruptible(() => "Stopped", (signal) => job.apply(plan, signal)).catch(
    (thrown) => {
      if (changes.length > 1) note(visible(`A part may be restored. To undo this: ${undo}`));
      throw thrown;
    },
  );
  const [failure] = applied.failures;
  if (failure) throw new Exit("failed", visible(failure.join(": ")));
  return {
    path,
    changes: applied.changes,
    undo,
    ...applied.lost.size > 0 && { notRestored: [...applied.lost] },
  };
}

/** The copy goes into the tree or to this machine, and never replaces a file. */
async function asCopy(
  job: RestoreJob,
  past: Past,
  source: Source | undefined,
  to: string,
  options: Options,
): Promise<Report> {
  const { files } = job.context;
  if (!source) {
    throw new Exit("usage", `A copy of the folder ${visible(past.path)} needs a time or a snapshot`);
  }
  if (!await files.find(source.path, { follow: false })) {
    throw new Exit("failed", `${visible(past.path)} did not exist then: name another time`);
  }
  const located = await treePath(to, options, USE);
  const isOfTree = located.startsWith("/") && await files.find(`/${namesOf(located)[0] ?? ""}`) !== undefined;
  const path = isOfTree ? cleanPath(located) : resolvePath(to);
  if (isOfTree) await job.begin(path);
  using machine = machineSide();
  const remote = remoteSide(files.tree);
  const side = isOfTree ? remote : machine;
  const suffixes = ["", ...source.moment ? await journalSuffixes(files, source.path) : []];
  for (const suffix of suffixes) {
    if (await side.stat(path + suffix)) {
      throw new Exit("failed", `${visible(path + suffix)} exists: give --to a new name`);
    }
  }
  for (const suffix of options.dryRun ? [] : suffixes) {
    await transfer(
      { side: remote, path: source.path + suffix },
      { side, path: path + suffix },
      { recursive: true, clobber: false },
    );
  }
  return { path, changes: suffixes.map((suffix) => ({ action: "create", path: path + suffix })) };
}

function show(report: Report, { json, dryRun = false }: Options): void {
  if (json) return printJson({ ...report, dryRun });
  if (report.changes.length === 0) return print(`Nothing to restore in ${visible(report.path)}`);
  printLines(report.changes.map(({ action, path }) => `${WORDS[action][Number(dryRun)]} ${visible(path)}`));
  if (report.undo) print(visible(`To undo this: ${report.undo}`));
}
