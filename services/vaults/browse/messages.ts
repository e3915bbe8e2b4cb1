import type { Entry } from "../archive/entry.ts";
import type { Damage, Head } from "../head/mod.ts";
import type { SealedFiles } from "./sealed_files.ts";
import type { PointFacts } from "../../../faces/client/history/mod.ts";

/** A directory of a volume in a vault. Without a point, it is the one that lists the points. */
export interface Location {
  /** The restore point's id. */
  readonly point?: string;
  /** Empty for the top of the point, and otherwise it begins with `/`. */
  readonly path: string;
}

/** A name in such a directory. */
export interface Item extends Location {
  readonly name: string;
  readonly entry: Entry;
  readonly nlink: number;
  /** A program was still writing the file, so this may be only its beginning. */
  readonly isGrowing: boolean;
  /** Only for the top of a point. */
  readonly facts?: PointFacts;
  /** A hash in hexadecimal. It is the same for the hard links of a file, and in all points in which the file is unchanged. */
  readonly identity: string;
}

/** The calls that the Worker serves. */
export interface PointCalls {
  child(dir: Location, name: string, signal: AbortSignal): Promise<Item | undefined>;
  /** A page of the names that sort after `after`. It is empty at the end. */
  children(dir: Location, after: string, signal: AbortSignal): Promise<Item[]>;
  /** `content` is that of an entry. Throws EIO if the vault lacks some of the bytes. */
  read(content: Uint8Array, offset: number, length: number, signal: AbortSignal): Promise<Uint8Array>;
  /** For an unfinished copy: the name of the point that has the file's last complete version, if there is one. */
  lastComplete(file: Required<Location>, signal: AbortSignal): Promise<string | undefined>;
}

/** The paper key, or a node's secrets and the facts by which that node judges a head. */
export type Access = { readonly paperKey: string } | {
  readonly secrets: readonly Uint8Array[];
  readonly seen: Head | undefined;
  readonly writers: readonly string[] | undefined;
};

/** The calls that the Worker makes. */
export interface PointsHost extends SealedFiles {
  access(): Promise<Access>;
  /** Makes a private folder. */
  scratch(): Promise<string>;
  /** Reports objects that the vault's present head needs. */
  onDamage(damage: Damage): Promise<void>;
}
