/**
 * Which version of a file a date stands for. Some clients, such as macOS, ask only by date whether their copy is current. Two
 * versions can have the same second, or a program can set the time back, so a date counts only if the version that was sent with
 * it is known.
 */
import { evictOldest } from "../../lib/evict_oldest.ts";
import { type FileInfo, type Files, isRacyTag } from "../client/files/mod.ts";

/** For each client. It gets a forgotten file once more. */
const REMEMBERED_MAX = 10_000;

/** The last version that was sent with a date. `isOnly`: no other was sent with it. */
interface Sent {
  readonly etag: string;
  readonly isOnly: boolean;
}

const sent = new WeakMap<Files, Map<string, Sent>>();

/** Notes that the client with these `files` gets the whole file. */
export function noteSent(files: Files, info: FileInfo, etag: string): void {
  const tags = sent.getOrInsertComputed(files, () => new Map());
  const key = keyOf(info.path, secondOf(info));
  const before = tags.get(key);
  const isOnly = (before === undefined || before.isOnly && before.etag === etag) && !isRacyTag(etag);
  evictOldest(tags.set(key, { etag, isOnly }), REMEMBERED_MAX);
}

/** Whether the copy that this client got with the date `seconds` is the present version. */
export function isSentVersion(files: Files, info: FileInfo, seconds: number): boolean {
  const last = sent.get(files)?.get(keyOf(info.path, seconds));
  return seconds === secondOf(info) && last?.isOnly === true && last.etag === info.etag;
}

/** The tag of the last version that this client got with the date `seconds`, if that is known. */
export function lastSentTag(files: Files, path: string, seconds: number): string | undefined {
  return sent.get(files)?.get(keyOf(path, seconds))?.etag;
}

function keyOf(path: string, seconds: number): string {
  return `${seconds} ${path}`;
}

function secondOf({ modified }: FileInfo): number {
  return Math.floor(Date.parse(modified) / 1000);
}
