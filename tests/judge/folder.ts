import type { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { type Entry, type Naming, readTree, type Tree } from "./compare.ts";
import type { Disk } from "./machine.ts";

/** An ordinary or thin folder is synced both ways with its volume. The other two are made by `vault add`. */
export const FOLDER_KINDS = ["ordinary", "thin", "backup", "thin-backup"] as const;
export type FolderKind = typeof FOLDER_KINDS[number];

const FILE_MODE = 0o644;
const DIRECTORY_MODE = 0o755;

/**
 * A user's folder. Each method changes both the disk and `written`, so any difference between the two was made by Lux9.
 * Paths are relative to the folder's top.
 */
export class Folder implements Naming {
  /** Also the name of the folder's volume. */
  readonly name: string;
  readonly isBackup: boolean;
  readonly isThin: boolean;
  /** The path that Lux9 knows. */
  readonly path: string;
  readonly tops: readonly string[];
  readonly innerFolders: string[] = [];
  readonly ignoredBy: Map<string, string> = new Map();
  /** The files that a program is appending to. */
  readonly growing: Set<string> = new Set();
  /** The folder as the user's programs left it. */
  written: Tree = new Map();
  readonly #disk: Disk;
  /** While `replace` prepares a copy of a directory, changes go to that copy. */
  #staged: { readonly directory: string; readonly copy: string } | undefined;

  constructor(kind: FolderKind, disk: Disk) {
    this.name = `${kind}-folder`;
    this.isBackup = kind.endsWith("backup");
    this.isThin = kind.startsWith("thin");
    this.path = join(disk.mountPoint, this.name);
    this.tops = [this.path, `/vol/${this.name}`];
    this.#disk = disk;
    fs.mkdirSync(this.path);
  }

  /** Where a file is now, also while its disk is unplugged. */
  locate(path: string): string {
    if (this.#staged) return join(this.#staged.copy, path.slice(this.#staged.directory.length));
    return join(this.#disk.location, this.name, path);
  }

  read(): Tree {
    return readTree(this.locate(""));
  }

  /** Sorted, so that a seed always picks the same one. */
  paths(pattern: RegExp): string[] {
    return [...this.written.keys()].filter((path) => pattern.test(path)).sort();
  }

  makeDirectory(path: string): void {
    fs.mkdirSync(this.locate(path), DIRECTORY_MODE);
    this.written.set(path, { type: "directory", mode: DIRECTORY_MODE });
  }

  link(path: string, target: string): void {
    fs.symlinkSync(target, this.locate(path));
    this.written.set(path, { type: "symlink", target });
  }

  /** Creates or truncates a file. Without `seconds`, it gets the present time. */
  write(path: string, bytes: Buffer, seconds?: number): void {
    fs.writeFileSync(this.locate(path), bytes, { mode: FILE_MODE });
    if (seconds !== undefined) fs.utimesSync(this.locate(path), seconds, seconds);
    this.record(path, bytes);
  }

  /** Overwrites some bytes, and keeps the file's size, inode and modification time, which must be whole seconds. */
  patch(path: string, offset: number, patch: Buffer): void {
    const { bytes, mtimeMs } = this.written.get(path) as Entry & { type: "file" };
    const descriptor = fs.openSync(this.locate(path), "r+");
    fs.writeSync(descriptor, patch, 0, patch.length, offset);
    fs.futimesSync(descriptor, mtimeMs / 1000, mtimeMs / 1000);
    fs.closeSync(descriptor);
    patch.copy(bytes, offset);
  }

  /** Notes that the caller has written these bytes to the file. */
  record(path: string, bytes: Buffer): void {
    const mtimeMs = fs.statSync(this.locate(path)).mtime.getTime();
    this.written.set(path, { type: "file", mode: FILE_MODE, mtimeMs, bytes });
  }

  rename(source: string, target: string): void {
    fs.renameSync(this.locate(source), this.locate(target));
    for (const [path, entry] of [...this.written]) {
      if (path !== source && !path.startsWith(`${source}/`)) continue;
      this.written.delete(path);
      this.written.set(target + path.slice(source.length), entry);
    }
  }

  removeFile(path: string): void {
    fs.rmSync(this.locate(path));
    this.written.delete(path);
  }

  /** Copies a directory, or the whole folder for "", lets `change` edit the copy, and puts it in the original's place. */
  replace(directory: string, change: () => void): void {
    const original = this.locate(directory);
    const copy = join(this.#disk.location, "new");
    const old = join(this.#disk.location, "old");
    execFileSync("cp", ["-a", original, copy]);
    this.#staged = { directory, copy };
    try {
      change();
    } finally {
      this.#staged = undefined;
    }
    fs.renameSync(original, old);
    fs.renameSync(copy, original);
    fs.rmSync(old, { recursive: true });
  }
}
