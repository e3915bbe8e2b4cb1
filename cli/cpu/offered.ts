import { isWithin, joinPath, NineError, resolvePath, statIfThere } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { homePath } from "../base/home.ts";
import { locate } from "../base/paths/locate.ts";
import { visible, warn } from "../base/output.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { inMount } from "../base/paths/in_mount.ts";

export interface OfferOptions {
  readonly folder?: readonly string[];
  readonly bind?: readonly string[];
  readonly readOnly?: boolean;
  readonly cwd: boolean;
}

/** A folder for the job. With `inode` it is one of this machine, and else a path of the tree. */
export interface OfferedFolder {
  readonly path: string;
  readonly target: string;
  readonly write: boolean;
  readonly inode?: number;
}

export interface Offered {
  readonly offers: readonly OfferedFolder[];
  readonly directory: string | undefined;
}

const loadMeanings = (): Promise<typeof import("../base/paths/meanings.ts")> =>
  import(import.meta.resolve("../base/paths/meanings.ts"));

/** The folders that a command line offers, and the job's working directory. */
export async function offeredBy(options: OfferOptions & ConnectOptions): Promise<Offered> {
  const { offers, directory } = await allOfferedBy(options);
  return { offers: outermost(offers), directory };
}

/** PWD, if the shell came to the working directory through a symlink. The job gets a symlink at that path. */
export function shellDirectory({ directory }: Offered): { PWD?: string } {
  const { PWD } = Deno.env.toObject();
  return PWD && PWD !== directory && realOf(PWD) === directory ? { PWD } : {};
}

/** Leaves out each folder that another already shows at the same place, since a sandbox cannot nest them. */
function outermost(offers: readonly OfferedFolder[]): OfferedFolder[] {
  const shows = (outer: OfferedFolder, inner: OfferedFolder) =>
    (outer.inode === undefined) === (inner.inode === undefined) && isWithin(inner.target, outer.target) &&
    joinPath(outer.path, inner.target.slice(outer.target.length)) === inner.path;
  return offers.filter((inner, i) => {
    const outer = offers.find((other, j) => shows(other, inner) && (j < i || other.target !== inner.target));
    if (outer === undefined) return true;
    if (outer.write === inner.write) return false;
    throw new NineError(
      "EINVAL",
      visible(
        `${inner.path} is inside ${outer.path}, which the job also gets: make both or neither read-only`,
      ),
    );
  });
}

async function allOfferedBy(options: OfferOptions & ConnectOptions): Promise<Offered> {
  const named = [
    ...await Promise.all((options.folder ?? []).map((text) => folderOffer(parse(text, "--folder"), options))),
    ...(options.bind ?? []).map((text) => treeOffer(parse(text, "--bind"))),
  ];
  if (!options.cwd) return { offers: named, directory: undefined };
  const directory = Deno.cwd();
  // As with `--folder ..`, a named folder may bring the working directory along.
  const holder = named.find(({ path, target }) => path === target && isWithin(directory, target));
  if (holder?.inode !== undefined) {
    if (options.readOnly && holder.write) {
      throw new Exit(
        "usage",
        `--read-only has no effect inside ${visible(holder.path)}: add :ro to that folder`,
      );
    }
    return { offers: named, directory };
  }
  if (
    [Deno.env.get("HOME"), homePath(options.home)].some((home) => home && isWithin(realOf(home), directory))
  ) {
    warn(
      `${
        visible(directory)
      } is not offered, since it contains your keys. Change to a project's folder, or use --no-cwd`,
    );
    return { offers: named, directory: undefined };
  }
  const own = await folderOffer({ source: directory, write: !options.readOnly }, options);
  return { offers: [own, ...named], directory };
}

interface Parsed {
  readonly source: string;
  readonly target?: string;
  readonly write: boolean;
}

function parse(text: string, flag: string): Parsed {
  const [, source, target, mode] = /^([^:]+)(?::(\/[^:]*))?(?::(ro|rw))?$/.exec(text) ?? [];
  if (source === undefined) {
    throw new Exit("usage", `${flag} ${visible(text)}: write SOURCE[:TARGET][:ro], with an absolute TARGET`);
  }
  return { source, target: target && joinPath(target), write: mode !== "ro" };
}

/** The node cannot serve a folder inside its own mount as one of the machine, so that is offered by its path in the tree. */
async function folderOffer(
  { source, target, write }: Parsed,
  options: ConnectOptions,
): Promise<OfferedFolder> {
  const path = realOf(source);
  const info = statIfThere(path);
  if (!info?.isDirectory) throw new NineError("ENOTDIR", `${visible(source)} is no folder of this machine`);
  const mounted = await inMount(path);
  const inTree = mounted?.isOwnMount
    ? (await locate([path], options, { prefersHere: true })).paths[0]
    : mounted?.addr && (await loadMeanings()).isSameNode(mounted.addr, options)
    ? mounted.path
    : path;
  return { path: inTree, target: target ?? path, write, ...inTree === path && { inode: info.ino! } };
}

function treeOffer({ source, target, write }: Parsed): OfferedFolder {
  const path = joinPath("/", source);
  return { path, target: target ?? path, write };
}

function realOf(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch {
    return resolvePath(path);
  }
}
