/** The size of a directory of a volume, as `/volumes.size` and other nodes tell it. */
import { crc32 } from "node:zlib";
import type { Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { isInGit, STORED_BYTES_MAX } from "../../state/store/thin_rows.ts";

export interface VolumeSize {
  readonly isDirectory: boolean;
  /** The contents that the whole volume stores, with its history. */
  readonly storedBytes: number;
  /** It lacks contents, so a whole copy may store more. */
  readonly isPartial: boolean;
  /** The files below the directory that no rule ignores, and the sum of their sizes. */
  readonly files: number;
  readonly bytes: number;
  /** The part of `bytes` that a thin folder stores once. */
  readonly thinBytes: number;
  /** The part of `bytes` in formats that are compressed already. */
  readonly compressedBytes: number;
  /** The rest is measured only for an `exact` question, and is otherwise 0 or empty. Equal contents count once here. */
  readonly distinctBytes: number;
  /** The part of `bytes` that is known to be neither a hole nor a second name of a file. */
  readonly denseBytes: number;
  /** The `fileKey` of each larger file, up to a limit, and the sum of their sizes. */
  readonly keys: readonly number[];
  readonly keyedBytes: number;
}

export const NO_SIZE: VolumeSize = {
  isDirectory: false,
  storedBytes: 0,
  isPartial: false,
  files: 0,
  bytes: 0,
  thinBytes: 0,
  compressedBytes: 0,
  distinctBytes: 0,
  denseBytes: 0,
  keys: [],
  keyedBytes: 0,
};

export interface SizeQuestion {
  /** `own`: `volume` is a name on this node. `shared`: it is a name in the mesh, and another holder answers. */
  readonly of: "own" | "shared";
  readonly volume: string;
  /** From the volume's root. */
  readonly path: string;
  readonly isExact?: boolean;
  /** Only `storedBytes` is needed if this node has all contents, which saves a walk of the volume. */
  readonly isTotalEnough?: boolean;
}

/** Undefined if no node tells, as when the holders are away. */
export async function askSize(
  tree: Tree,
  { of, volume, path, isExact, isTotalEnough }: SizeQuestion,
): Promise<VolumeSize | undefined> {
  const words = [of, volume, path, isExact ? "exact" : isTotalEnough ? "total" : "quick"];
  const text = await ignoreErrno(["ENOENT", "EACCES"], ask(tree, words, "/volumes.size"));
  return JSON.parse(text ?? "null") ?? undefined;
}

/** Files with the same path and size are taken to be on both sides already. */
export function fileKey(below: string, size: number): number {
  return crc32(`${size} ${below}`);
}

/** Databases are stored twice too. An estimate knows them only by their usual names. */
export function mayBeThin(below: string, size: number): boolean {
  return size > STORED_BYTES_MAX && !isInGit(below) && !/\.(db|sqlite3?)$/.test(below);
}
