/** Files that the user takes for backed up, although no vault can have them as they are. */
import { Buffer } from "node:buffer";
import * as fs from "node:fs";
import { join } from "node:path";
import { checkAllFail } from "./checks.ts";
import { newName } from "./edits.ts";
import { Fault } from "./machine.ts";
import { Restorer } from "./restorer.ts";
import type { World } from "./world.ts";

/** Large enough that a write falls between two reads. */
const IMAGE_BYTES = 16_000_000;
const COUNTER_BYTES = 16;

/** A directory on another disk appears in one folder as a symlink. The link is new, or has led nowhere so far. */
export async function linkFolder(world: World): Promise<void> {
  const { machine, folders, random, log } = world;
  const folder = random.pick(folders);
  const link = newName("pictures");
  const target = join(machine.scratch, link);
  log(`${folder.name}: link ${link} to ${target}`);
  folder.link(link, target);
  if (random.pick([true, false])) await machine.run(["vault", "sync"]);
  log(`create ${target} with a photo`);
  fs.mkdirSync(target);
  fs.writeFileSync(join(target, "photo.jpg"), random.bytes(100));
  await world.edit();
  await checkAllFail(world);
  log(`${folder.name}: remove ${link}`);
  fs.unlinkSync(folder.locate(link));
  folder.written.delete(link);
}

/** A program writes a counter to both ends of a file, as a virtual machine does. A restore that succeeds must have one moment. */
export async function tearFile(world: World): Promise<void> {
  const { machine, folders, random, log } = world;
  const folder = folders.find(({ isBackup, isThin }) => isBackup && !isThin) ?? random.pick(folders);
  const path = newName("disk", ".img");
  folder.write(path, Buffer.alloc(IMAGE_BYTES, "0"));
  await world.edit();
  await machine.run(["vault", "sync"]);
  log(`${folder.name}: keep rewriting ${path}`);
  {
    using _writer = keepRewriting(folder.locate(path));
    const synced = await machine.run(["vault", "sync"]);
    using restorer = new Restorer(machine);
    const { result, files } = await restorer.restore(restorer.copyOf(machine.vaultDisk), folder.name);
    const file = files.get(path);
    const isWhole = file?.type === "file" &&
      file.bytes.subarray(0, COUNTER_BYTES).equals(file.bytes.subarray(-COUNTER_BYTES));
    log(
      `the restore ${result.isSuccess ? "succeeds" : "fails"}, and ${path} is ${isWhole ? "whole" : "torn"}`,
    );
    if (file && !isWhole && (result.isSuccess || !result.output.includes(path))) {
      throw new Fault(`The restore has a torn ${path}, and does not fail for it:\n${result.transcript}`);
    }
    if (synced.isSuccess && !isWhole && !synced.output.includes(path)) {
      throw new Fault(
        `The backup has no whole ${path}, but the command does not name it:\n${synced.transcript}`,
      );
    }
  }
  log(`${folder.name}: stop rewriting ${path}`);
  folder.record(path, fs.readFileSync(folder.locate(path)));
}

function keepRewriting(file: string): Disposable {
  const stack = new DisposableStack();
  const descriptor = stack.adopt(fs.openSync(file, "r+"), fs.closeSync);
  let count = 0;
  function write(): void {
    const counter = String(++count).padStart(COUNTER_BYTES, "0");
    for (const offset of [0, IMAGE_BYTES - COUNTER_BYTES]) fs.writeSync(descriptor, counter, offset);
  }
  write();
  stack.adopt(setInterval(write, 2), clearInterval);
  return stack;
}
