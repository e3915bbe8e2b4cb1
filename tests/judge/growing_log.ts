import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync, statSync, writeSync } from "node:fs";
import { newName } from "./edits.ts";
import type { Folder } from "./folder.ts";
import type { World } from "./world.ts";

/** Lux9 reads a small busy file in another way than a large one. */
const FIRST_SIZES = [1000, 4_000_000];
const APPEND_INTERVAL_MS = 50;

/** Starts a program that appends to a new log in the folder, until the result is disposed of. */
export function growingLog({ random, log }: World, folder: Folder): Disposable {
  const path = newName("server", ".log");
  const pieces = [random.bytes(random.pick(FIRST_SIZES))];
  log(`${folder.name}: keep appending to ${path}, which begins with ${pieces[0].length} bytes`);
  let descriptor = openSync(folder.locate(path), "a");
  writeSync(descriptor, pieces[0]);
  folder.growing.add(path);
  const timer = setInterval(() => {
    // If the folder was replaced by a copy, the program goes on in the copy.
    if (statSync(folder.locate(path), { throwIfNoEntry: false })?.ino !== fstatSync(descriptor).ino) {
      closeSync(descriptor);
      descriptor = openSync(folder.locate(path), "a");
    }
    const line = Buffer.from(`line ${pieces.length}\n`);
    writeSync(descriptor, line);
    pieces.push(line);
  }, APPEND_INTERVAL_MS);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      closeSync(descriptor);
      folder.growing.delete(path);
      folder.record(path, Buffer.concat(pieces));
    },
  };
}
