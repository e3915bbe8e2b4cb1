import { Document } from "./description.ts";

/** The names that vim, emacs, GNOME and JetBrains give to backups, and to new contents before they rename them. */
const TEMPORARY = /~$|^#.+#$|^\.goutputstream-|___jb_(tmp|old)___$/;
/** Scripts and downloaders add these to the name of the file that they replace. */
const SUFFIX = /\.(new|part|partial|crdownload|tmp([.-]?\w+)?)$/;
/** Names from mkstemp(3) in sed, perl, rsync, mktemp, Rust and Python. They could be words, so they count only for private files. */
const RANDOM = /^(sed|XX|\.tmp|\..+\.)\w{6}$|^tmp(\.\w{10}|\w{8})$/;

/** vim makes a file of this name to learn whether it may save by moving the old file away. */
export const VIM_PROBE = "4913";

export function isVimSwapFile(name: string): boolean {
  return /^\..+\.sw([a-p]|p?x)$/.test(name);
}

export function looksTemporary(name: string, mode: number): boolean {
  return isVimSwapFile(name) || TEMPORARY.test(name) ||
    (RANDOM.test(name) || RANDOM.test(withoutSuffix(name))) && (mode & 0o077) === 0;
}

export function withoutSuffix(name: string): string {
  return name.replace(SUFFIX, "");
}

/** Whether a name of mkstemp's form is more likely a person's, such as `sediments`. `mv` also creates its copy as a private file. */
export function looksLikeWord(name: string): boolean {
  return RANDOM.test(name) && /^[a-z_.]+\d*$/.test(name);
}

/** A file that a client has made, and that the server's code does not list. */
export interface UnsavedFile {
  /** The id of its folder's node. */
  readonly folder: string;
  readonly name: string;
  readonly user: string;
  /** The contents of a temporary file. Absent for a new document, which the server gets at its first close. */
  bytes?: Uint8Array;
}

/** An editor's file beside a document. The server's code never sees it. */
export class TemporaryFile extends Document {
  constructor(readonly unsaved: UnsavedFile) {
    super({ read: () => unsaved.bytes!, writeBytes: (data) => unsaved.bytes = data, mode: 0o600 });
  }
}

/** A document from a folder's `create` that has no contents yet. */
export class NewDocument extends Document {}
