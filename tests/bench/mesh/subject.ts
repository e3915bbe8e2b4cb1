import { statSync } from "node:fs";
import { dirname } from "node:path";

/** Two hosts, and what is to keep files on them the same. */
export const HOSTS = ["alpha", "beta"] as const;

/** A program that syncs a plain folder of the first host with one of the second. */
export interface FolderSubject {
  readonly name: string;
  readonly pids: readonly number[];
  /** Resolves when it has read the `count` files of the first host's folder. */
  share(name: string, folder: string, count: number): Promise<void>;
  /** Orders a copy on the second host. */
  subscribe(name: string, folder: string): Promise<void>;
  /** Resolves when it has looked at every file on the first host again. */
  rescan(name: string, folder: string): Promise<void>;
}

const FILES_A_FOLDER = 100;
const PIECE_BYTES = 65_536;

/** Writes random files of that length each, 100 in a folder. */
export async function makeFiles(name: string, at: string, count: number, bytes: number): Promise<void> {
  const folder = `${at}/${name}`;
  const piece = new Uint8Array(PIECE_BYTES);
  for (let i = 0; i < count; i++) {
    const path = pathOfFile(folder, i);
    if (i % FILES_A_FOLDER === 0) await Deno.mkdir(dirname(path), { recursive: true });
    using file = Deno.openSync(path, { write: true, create: true });
    for (let left = bytes; left > 0;) {
      left -= file.writeSync(crypto.getRandomValues(piece.subarray(0, Math.min(left, PIECE_BYTES))));
    }
  }
}

export function pathOfFile(folder: string, number: number): string {
  return `${folder}/d${Math.floor(number / FILES_A_FOLDER)}/f${number}`;
}

/** Resolves when a folder has all files of `makeFiles`, each at its full length. */
export function untilArrived(folder: string, count: number, bytes: number): Promise<void> {
  let arrived = 0;
  return waitUntil("the copy is whole", () => {
    while (
      arrived < count && statSync(pathOfFile(folder, arrived), { throwIfNoEntry: false })?.size === bytes
    ) {
      arrived++;
    }
    return arrived === count;
  }, 20);
}

export function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

/** Asks again and again. An error where it does not hold within five minutes. */
export async function waitUntil(
  what: string,
  holds: () => Promise<boolean> | boolean,
  everyMs: number,
): Promise<void> {
  const endMs = performance.now() + 5 * 60_000;
  while (!await holds()) {
    if (performance.now() > endMs) throw new Error(`Not within five minutes: ${what}`);
    await pause(everyMs);
  }
}
