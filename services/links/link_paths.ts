import { createHash } from "node:crypto";
import { join } from "node:path";
import { isWithin, NineError } from "../../os/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { localRealPath } from "../folders/real_path.ts";
import { DOTFILES, type LinkConfig } from "./settings.ts";

/** A volume of this node alone, so that replaced files and outputs for this machine reach no other node. */
export const HISTORY = "link-history";

/** The places of one link. */
export interface LinkPaths {
  /** Names its index and its marker. */
  readonly name: string;
  /** The absolute path on the machine. */
  readonly file: string;
  /** The path in the tree that has its contents: a stored file or folder, or a recipe's output. */
  readonly source: string;
  /** The stored path that it follows. For a recipe this is a copy of the output. */
  readonly stored: string;
  /** Where a file that was in its way is kept. */
  readonly kept: string;
}

export function pathsOf({ file, from, recipe }: LinkConfig): LinkPaths {
  const absolute = join(withUserFolder(file));
  const source = recipe?.slice(0, -".fn".length) ?? from ?? `/vol/${DOTFILES}${file.slice(1)}`;
  const below = file.startsWith("~") ? `/home${file.slice(1)}` : `/root${file}`;
  const hash = createHash("sha256").update(JSON.stringify([absolute, source, recipe !== undefined])).digest(
    "hex",
  );
  return {
    name: `link-${hash.slice(0, 16)}`,
    file: absolute,
    source,
    stored: recipe === undefined ? source : `/vol/${HISTORY}/outputs${below}`,
    kept: `/vol/${HISTORY}/replaced${below}`,
  };
}

/** Throws if the link would copy the node's own files, or files that another link has. */
export function checkApart(link: LinkConfig, others: readonly LinkConfig[], home: string): void {
  const { file, stored } = pathsOf(link);
  const overlap = (one: string, other: string) => isWithin(one, other) || isWithin(other, one);
  if (!file.startsWith("/")) {
    throw new NineError("ENOENT", `${link.file}: the node's user has no home folder`);
  }
  const realHome = Deno.realPathSync(home);
  const realPlace = (path: string) => localRealPath(path, true, realHome);
  if ([home, realHome].some((one) => overlap(file, one) || overlap(realPlace(file), one))) {
    throw new NineError(
      "EINVAL",
      `${link.file} overlaps the node's data directory ${home}: link the folders beside it`,
    );
  }
  const other = others.find((other) =>
    overlap(realPlace(file), realPlace(pathsOf(other).file)) || overlap(stored, pathsOf(other).stored)
  );
  if (other) throw new NineError("EEXIST", `${link.file} overlaps the link ${other.file}: keep one of them`);
}
