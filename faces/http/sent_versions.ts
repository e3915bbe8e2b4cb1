/**
 * Which version of a file a date stands for. Some clients, such as macOS, ask only by date whether their copy is current. Two
 * versions can have the same second, or a program can set the time back, so a date counts only if the version that was sent with
 * it is known.
 */
import { evictOldest } from "../../lib/evict_oldest.ts";
import { type FileInfo, type Files, isRacyTag } from "../client/files/mod.ts";

/** For each client. It gets a forgotten file once more. */
const REMEMBERED_MAX = 10_000;
/** Stands for the tag after several versions were sent with one date. */
const SEVERAL = "";

const sent = new WeakMap<Files, Map<string, string>>();

/** Notes that the client with these `files` gets the whole file. */
export function noteSent(files: Files, info: FileInfo, etag: string): void {
  const tags = sent.getOrInsertComputed(files, () => new Map());
  const key = keyOf(info);
  const isOnly = (tags.get(key) ?? etag) === etag && !isRacyTag(etag);
  evictOldest(tags.set(key, isOnly ? etag : SEVERAL), REMEMBERED_MAX);
}

/** Whether the copy that this client got with the date `seconds` is the present version. */
export function isSentVersion(files: Files, info: FileInfo, seconds: number): boolean {
  return seconds === secondOf(info) && sent.get(files)?.get(keyOf(info)) === info.etag;
}

function keyOf(info: FileInfo): string {
  return `${secondOf(info)} ${info.path}`;
}

function secondOf({ modified }: FileInfo): number {
  return Math.floor(Date.parse(modified) / 1000);
}
