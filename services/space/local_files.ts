/** A regular file of this machine. */
export interface LocalFile {
  readonly path: string;
  /** The path from the top of the walk. */
  readonly below: string;
  readonly size: number;
  /** Its size without holes. On a disk that compresses, that is too low. */
  readonly allocatedBytes: number;
  readonly links: number;
}

/** Chooses among the names of one directory. */
export interface NameFilter {
  /** The filter for a directory that has these names. */
  enter(dir: string, names: readonly string[]): NameFilter;
  skips(below: string, stat: Deno.FileInfo): boolean;
}

/** The files at or below a path. It leaves out names that it cannot read, which the copy itself reports. */
export function* localFiles(top: string, filter?: NameFilter): Generator<LocalFile> {
  const stat = orNothing(() => Deno.statSync(top));
  if (stat?.isFile) yield fileOf(top, "", stat);
  if (stat?.isDirectory) yield* filesBelow(Deno.realPathSync(top), "", filter);
}

function* filesBelow(top: string, dir: string, above: NameFilter | undefined): Generator<LocalFile> {
  const names = orNothing(() => Array.from(Deno.readDirSync(`${top}/${dir}`), ({ name }) => name)) ?? [];
  const filter = above && orNothing(() => above.enter(dir, names));
  if (above && !filter) return;
  for (const name of names) {
    const below = dir === "" ? name : `${dir}/${name}`;
    const stat = orNothing(() => Deno.lstatSync(`${top}/${below}`));
    if (stat === undefined || filter?.skips(below, stat)) continue;
    if (stat.isDirectory) yield* filesBelow(top, below, filter);
    else if (stat.isFile) yield fileOf(`${top}/${below}`, below, stat);
  }
}

/** The space that the files at or below a path take. A file with several names counts once. */
export function allocatedAt(path: string): number {
  return localFiles(path).reduce((sum, file) => sum + file.allocatedBytes / file.links, 0);
}

function fileOf(path: string, below: string, { size, blocks, nlink }: Deno.FileInfo): LocalFile {
  return { path, below, size, allocatedBytes: Math.min(size, blocks! * 512), links: nlink || 1 };
}

function orNothing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    // Whatever the error, a name that is left out only makes the estimate lower, and so refuses no copy.
    return undefined;
  }
}
