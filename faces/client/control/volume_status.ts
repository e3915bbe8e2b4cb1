import { NineError, type Tree } from "../../../9p/mod.ts";
import type { CopySeen } from "../../../state/store/mod.ts";
import type { CacheStatus, PurgeReport, Retention, UsageReport } from "../../../state/volume/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { ask } from "./order.ts";

const QUERY = "/volumes.query";

/** A volume's status, as the node reports it. */
export interface VolumeStatus {
  readonly name: string;
  /** The same for all copies of it. */
  readonly volume: string;
  /** Where it is mounted. */
  readonly at: readonly string[];
  readonly files: number;
  /** Bytes of contents that are kept. */
  readonly contentBytes: number;
  /** Only in a thin volume: the bytes that it reads from its folders. They are not in `contentBytes`. */
  readonly folderBytes?: number;
  /** Bytes of the files that hold the kept contents. */
  readonly packBytes: number;
  readonly snapshots: readonly { readonly name: string; readonly time: string; readonly by: string }[];
  /** Whether contents from other replicas are fetched at once or on demand. */
  readonly contents: "whole" | "on-demand";
  /** This copy and the others, as far as it knows of them. */
  readonly copies: readonly CopySeen[];
  /** Operations that the index does not have yet. */
  readonly waiting: number;
  readonly logBytes: number;
  /** Globs of the folders that stay on this node. */
  readonly local?: readonly string[];
  /** Folders of the machine that keep the local files of directories which are gone. */
  readonly localOrphans?: readonly string[];
  readonly retention: Retention;
  /** Only with a bound or a pin. */
  readonly cache?: CacheStatus;
  /** Begins with `disk full`, while that is so. */
  readonly disk?: string;
  /** Bytes of answered writes that stay in the log until the disk has room. */
  readonly waitingBytes?: number;
  readonly trouble?: string;
}

export async function volumesOf(tree: Tree): Promise<VolumeStatus[]> {
  return JSON.parse(await tree.readText("/volumes.json"));
}

/** Throws ENOENT, listing the existing volumes. */
export async function volumeOf(tree: Tree, name: string): Promise<VolumeStatus> {
  const volumes = await volumesOf(tree);
  const found = volumes.find((one) => one.name === name);
  if (found !== undefined) return found;
  // A volume that does not open is not listed. Others than the owner may not ask why.
  await ignoreErrno(["ENOENT", "EACCES"], usageOf(tree, name, "/"));
  const names = volumes.map(({ name }) => name).join(", ");
  throw new NineError("ENOENT", `The node has no volume ${JSON.stringify(name)}; it has ${names || "none"}`);
}

/** The disk usage of a path, given from the volume's root. */
export async function usageOf(tree: Tree, volume: string, path: string): Promise<UsageReport> {
  return JSON.parse(await ask(tree, ["usage", volume, path], QUERY));
}

/** The data that purging `path` would delete and leave. */
export async function purgeOf(tree: Tree, volume: string, path: string): Promise<PurgeReport> {
  return JSON.parse(await ask(tree, ["purge", volume, path], QUERY));
}
