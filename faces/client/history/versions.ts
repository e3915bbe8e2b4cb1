import { Errno, errnoOf, namesOf, NineError, pathOf, type RemoteFile, type Tree } from "../../../9p/mod.ts";
import { type FileVersion, type FileVersions, HISTORY_XATTR } from "../../../servers/volume/mod.ts";

/** Older versions can be read only by their number. */
const VERSIONS_MAX = 10_000;

/** The versions of a file, or of the files that had a path that is now empty, newest first, and whether there are more. */
export async function versionsOf(tree: Tree, path: string): Promise<FileVersions> {
  const versions: FileVersion[] = [];
  for (;;) {
    const page = await pageOf(tree, path, versions.at(-1)?.version);
    versions.push(...page.versions);
    if (!page.more || versions.length >= VERSIONS_MAX) {
      return { ...page, versions, more: page.more || page.isCut === true };
    }
  }
}

/** Those before a version, as many as fit. */
async function pageOf(tree: Tree, path: string, before?: number): Promise<FileVersions> {
  let file: RemoteFile;
  try {
    file = await tree.walk(path, { follow: true });
  } catch (thrown) {
    const versions = isNothing(thrown) ? await versionsOfGone(tree, path, before) : undefined;
    if (versions === undefined) throw thrown;
    return versions;
  }
  await using _closed = file;
  try {
    return await told(file, attributeOf(before));
  } catch (thrown) {
    if (!isWithout(thrown)) throw thrown;
    throw new NineError(
      errnoOf(thrown),
      "It has no history: only files in a volume have versions",
    );
  }
}

/** Asks the nearest existing folder above for the history of a removed path; undefined if it has none. */
async function versionsOfGone(
  tree: Tree,
  path: string,
  before: number | undefined,
): Promise<FileVersions | undefined> {
  const names = namesOf(path);
  for (let depth = names.length - 1; depth >= 0; depth--) {
    try {
      await using above = await tree.walk(pathOf(names.slice(0, depth)), { follow: true });
      return await told(above, `${attributeOf(before)}/${names.slice(depth).join("/")}`);
    } catch (thrown) {
      if (isNothing(thrown)) continue;
      // Others than the owner are told that nothing is there.
      if (isWithout(thrown) || isRefusal(thrown)) return undefined;
      throw thrown;
    }
  }
  return undefined;
}

function attributeOf(before: number | undefined): string {
  return before === undefined ? HISTORY_XATTR : `${HISTORY_XATTR}@${before}`;
}

async function told(file: RemoteFile, name: string): Promise<FileVersions> {
  return JSON.parse(new TextDecoder().decode(await file.getxattr(name)));
}

function isNothing(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ENOTDIR;
}

export function isRefusal(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.EPERM || errnoOf(thrown) === Errno.EACCES;
}

export function isWithout(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.ENODATA || errnoOf(thrown) === Errno.EOPNOTSUPP;
}

/** Where the version is that `PATH@VERSION` asks for; undefined for a path that says no version. */
export async function versionPath(tree: Tree, path: string): Promise<string | undefined> {
  const [, file, number] = /^(.+)@(\d{1,15})$/.exec(path) ?? [];
  if (file === undefined) return undefined;
  const { volume, versions: [found], isCut } = await pageOf(tree, file, Number(number) + 1);
  if (found?.version === Number(number)) return `/snap/${volume}/${found.at}`;
  throw new NineError(
    "ENOENT",
    isCut && !found
      ? `It was replaced or renamed too often to find version ${number}: give lux9 restore a time instead`
      : `It has no version ${number}: lux9 history ${file} lists its versions`,
  );
}
