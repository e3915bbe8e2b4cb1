/** An agent's changes. Each is in the journal before it is made; what could not be undone is refused. */
import { posix } from "node:path";
import {
  type Condition,
  ConditionFailed,
  type FileInfo,
  type Files,
  isOutput,
  isUserAttribute,
  readAttributes,
} from "../client/files/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import type { Backup, Journal, Session, State } from "./journal.ts";

/** Of a file that an agent changes. */
const FILE_BYTES_MAX = 16 * 1024 * 1024;

/** A session with what it works on. */
export interface Agent {
  readonly session: Session;
  readonly files: Files;
  readonly journal: Journal;
}

export interface Found {
  readonly path: string;
  readonly state: State;
  readonly info?: FileInfo;
  /** Only of a stored file of up to FILE_BYTES_MAX. */
  readonly bytes?: Uint8Array;
}

/** The present state of a path. The ETag is taken before the contents, so a write in between fails a later condition. */
export async function inspect(files: Files, path: string): Promise<Found> {
  const info = await files.find(path, { follow: false });
  if (!info) return { path, state: "absent" };
  if (info.type === "directory") return { path, info, state: "directory" };
  if (info.type !== "file" || !info.etag || info.size > FILE_BYTES_MAX || await isOutput(files.tree, path)) {
    return { path, info, state: "other" };
  }
  const bytes = await files.tree.readFile(path, FILE_BYTES_MAX);
  return { path, info, bytes, state: await stateOf(bytes) };
}

/** The condition that a path is still as it was found. */
export function unchanged({ info }: Found): Condition {
  return !info ? { ifNoneMatch: "*" } : info.type === "file" ? { ifMatch: [info.etag!] } : {};
}

/** Writes what `contents` makes of the present file. Missing folders are made. */
export async function writeFile(
  agent: Agent,
  path: string,
  contents: (found: Found) => Uint8Array,
): Promise<FileInfo> {
  const found = await changeable(agent.files, path);
  if (found.state === "directory") throw new NineError("EISDIR", `${path} is a folder`);
  const bytes = contents(found);
  if (bytes.length > FILE_BYTES_MAX) {
    throw new NineError("EFBIG", `${path} would have ${bytes.length} bytes; the limit is ${FILE_BYTES_MAX}`);
  }
  if (!found.info) await makeFolder(agent, posix.dirname(path));
  const write = () => agent.files.write(path, bytes, unchanged(found));
  return (await journaled(agent, found, await stateOf(bytes), write)).info;
}

export async function removeFile(agent: Agent, path: string): Promise<void> {
  const found = await changeable(agent.files, path);
  if (!found.info) throw new NineError("ENOENT", `${path} does not exist`);
  if (!found.bytes) throw new NineError("EISDIR", `${path} is a folder: only files can be removed`);
  await journaled(agent, found, "absent", () => agent.files.remove(path, unchanged(found)));
}

async function makeFolder(agent: Agent, path: string): Promise<void> {
  if (await agent.files.find(path)) return;
  await makeFolder(agent, posix.dirname(path));
  await journaled(agent, { path, state: "absent" }, "directory", () => agent.files.mkdir(path));
}

export async function changeable(files: Files, path: string): Promise<Found> {
  const found = await inspect(files, path);
  if (found.state !== "other") return found;
  const reason = found.info?.type === "symlink"
    ? `is a link to ${found.info.target}: change that file`
    : `is not a stored file of up to ${FILE_BYTES_MAX} bytes, so a change could not be undone`;
  throw new NineError("EPERM", `${path} ${reason}`);
}

/** Makes a change that leaves `after` at the path, and journals how to undo it. */
export async function journaled<T>(
  { session, files, journal }: Agent,
  found: Found,
  after: State,
  change: () => Promise<T>,
): Promise<T> {
  const { path, state: before } = found;
  const number = journal.begin(session, { path, before, after }, await backupOf(files, found));
  try {
    const result = await change();
    journal.mark([number], "done");
    return result;
  } catch (thrown) {
    // After a lost connection the change may have been made. Its backup stays unless it is known not to be.
    const isRefused = thrown instanceof ConditionFailed || errnoOf(thrown) === Errno.EEXIST;
    if (isRefused || (await inspect(files, path).catch(() => undefined))?.state === before) {
      journal.cancel(number);
    }
    throw thrown;
  }
}

async function backupOf({ tree }: Files, { path, info, bytes }: Found): Promise<Backup | undefined> {
  if (!info || !bytes) return undefined;
  await using file = await tree.walk(path);
  const attributes = [
    ...await readAttributes(file, (name) => isUserAttribute(name) || name === "system.posix_acl_access"),
  ];
  const xattrs = Object.fromEntries(attributes.map(([name, value]) => [name, value.toBase64()]));
  return { bytes, mode: info.mode, owner: info.owner, group: info.group, xattrs };
}

async function stateOf(bytes: Uint8Array): Promise<State> {
  const hash = await crypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>);
  return `sha256:${new Uint8Array(hash).toHex()}`;
}
