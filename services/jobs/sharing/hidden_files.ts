import { z } from "zod";
import { Errno, errnoOf, S, type Tree } from "../../../9p/mod.ts";
import { ask, volumesOf } from "../../../faces/client/control/mod.ts";
import { HISTORY, splitGitPath } from "../../../lib/git_layout.ts";
import { ignoreErrno, isWithin, joinPath, reasonOf } from "../../../os/mod.ts";
import { decodeRules, IGNORE_FILE, IgnoreRules, splitCompanion } from "../../folders/sync/mod.ts";
import { foldersOf, orderFolder } from "../folders/folder_files.ts";
import { meshStatusOf } from "../mesh/order_mesh.ts";

const PATHS_MAX = 100;
const RULES_BYTES_MAX = 1024 * 1024;

const DELETED = z.object({
  paths: z.array(z.string()).max(PATHS_MAX),
  hasMore: z.boolean(),
  isBehind: z.boolean().optional(),
});

/** The files that a replica of a volume gets, although its users no longer see them or take them for private. */
export interface HiddenFiles {
  /** Paths of the tree. */
  deleted: string[];
  ignored: string[];
  hasMore: boolean;
  /** Why there may be others. */
  unknown: string[];
}

/** `name` is that of a local volume, or undefined if this node has no replica. */
export async function hiddenFiles(tree: Tree, name: string | undefined): Promise<HiddenFiles> {
  const found: HiddenFiles = { deleted: [], ignored: [], hasMore: false, unknown: [] };
  const places = (await volumesOf(tree)).find((one) => one.name === name)?.at ?? [];
  const [top] = places;
  const replica = (await meshStatusOf(tree)).volumes.find(({ here }) => here?.name === name)?.here;
  if (name === undefined || top === undefined || replica?.state === "arriving") {
    return { ...found, unknown: ["this node has no replica in which to look for deleted files"] };
  }
  const ignoreWarnings = await scanFolders(tree, places, found);
  try {
    const report = DELETED.parse(JSON.parse(await ask(tree, ["deleted", name], "/volumes.query")));
    found.deleted = report.paths.map((path) => joinPath(top, path));
    found.hasMore = report.hasMore;
    if (report.isBehind) found.unknown.push("the volume's latest changes are not in its index yet");
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    found.unknown.push("the running node is too old to list deleted files. Restart it");
  }
  for await (const path of ignoredBelow(tree, top, "", undefined)) {
    found.hasMore ||= found.ignored.length === PATHS_MAX;
    if (found.ignored.length === PATHS_MAX) break;
    found.ignored.push(joinPath(top, path));
  }
  // A folder can have rules that the volume lacks, as in an ignore file that ignores itself.
  if (found.ignored.length === 0) found.unknown.push(...ignoreWarnings);
  return found;
}

/** Brings the latest deletions and rules of the volume's synced folders into it. Returns their warnings of ignored files. */
async function scanFolders(
  tree: Tree,
  places: readonly string[],
  { unknown }: HiddenFiles,
): Promise<string[]> {
  const rows = async () =>
    (await foldersOf(tree)).filter(({ path, direction }) =>
      direction !== "receive-only" && places.some((place) => isWithin(path, place))
    );
  const failures = new Map<string, string>();
  for (const { folder, state } of await rows()) {
    if (state === "paused") continue;
    await orderFolder(tree, ["scan", folder]).catch((thrown) => failures.set(folder, reasonOf(thrown)));
  }
  const scanned = await rows();
  for (const { folder, state } of scanned) {
    // A name that cannot be copied fails a scan too, but hides no deletion.
    if (state === "paused" || failures.has(folder) && state !== "incomplete") {
      unknown.push(
        `the volume may have files that are deleted in ${folder}: ${failures.get(folder) ?? "it is paused"}`,
      );
    }
  }
  return scanned.flatMap(({ ignoreWarning }) => ignoreWarning ?? []);
}

/** The names that the volume's own ignore files match. The folder that has those rules may be on another node. */
async function* ignoredBelow(
  tree: Tree,
  top: string,
  dir: string,
  above: IgnoreRules | undefined,
): AsyncGenerator<string> {
  const entries = await ignoreErrno(["ENOENT"], Array.fromAsync(tree.list(joinPath(top, dir)))) ?? [];
  let rules = above;
  if (entries.some(({ name }) => name === IGNORE_FILE)) {
    const path = joinPath(top, dir, IGNORE_FILE);
    const { mode, size } = await tree.stat(path, { follow: false });
    if ((mode & S.IFMT) === S.IFREG && size <= RULES_BYTES_MAX) {
      rules = new IgnoreRules(decodeRules(await tree.readFile(path)), dir, above);
    }
  }
  for (const entry of entries) {
    const path = dir === "" ? entry.name : `${dir}/${entry.name}`;
    const isDirectory = (entry.mode & S.IFMT) === S.IFDIR;
    if (rules && isIgnored(rules, path, isDirectory)) yield path;
    else if (isDirectory) yield* ignoredBelow(tree, top, path, rules);
  }
}

/** Git's history and the journals of a database are synced despite a rule for their names. */
function isIgnored(rules: IgnoreRules, path: string, isDirectory: boolean): boolean {
  if (HISTORY.test(splitGitPath(path)?.rest ?? "")) return rules.ignoresByPath(path, isDirectory);
  return rules.ignores(isDirectory ? path : splitCompanion(path).database, isDirectory);
}
