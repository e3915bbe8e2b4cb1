/** The calls on paths: create, rename, link, remove and stat. */
import { Lookup } from "../abi.ts";
import { attrOf, changeAttr } from "../descriptor.ts";
import { Errno, WasiError } from "../errno.ts";
import { type WasiFunction, wasiFunction } from "../function.ts";
import { bytesAt, checkInside, type GuestMemory, pathAt } from "../memory.ts";
import * as paths from "./path_operations.ts";
import type { WasiProcess } from "../process.ts";
import { existing, type Last } from "./resolve.ts";
import { Right } from "../rights.ts";
import { putFilestat, timesOf } from "./stat.ts";

/** The lookupflags as what becomes of a symlink at the end. */
export function lastOf(lookupflags: number): Last {
  if (lookupflags & ~Lookup.SYMLINK_FOLLOW) {
    throw new WasiError("INVAL", `The lookupflags 0x${lookupflags.toString(16)}: known is 1`);
  }
  return lookupflags ? "follow" : "nofollow";
}

function createDirectory(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  path: number,
  length: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_CREATE_DIRECTORY);
  paths.createDirectory(directory, pathAt(memory, path, length));
  return Errno.SUCCESS;
}

function getFilestat(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  flags: number,
  path: number,
  length: number,
  result: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_FILESTAT_GET);
  const { mount, node } = existing(directory, pathAt(memory, path, length), lastOf(flags));
  putFilestat(memory, result, mount.device, attrOf(mount, node));
  return Errno.SUCCESS;
}

function setTimes(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  flags: number,
  path: number,
  length: number,
  atim: bigint,
  mtim: bigint,
  fstflags: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_FILESTAT_SET_TIMES);
  const change = timesOf(atim, mtim, fstflags);
  const { mount, node } = existing(directory, pathAt(memory, path, length), lastOf(flags));
  changeAttr(mount, node, change);
  return Errno.SUCCESS;
}

function link(
  process: WasiProcess,
  memory: GuestMemory,
  oldFd: number,
  oldFlags: number,
  oldPath: number,
  oldLength: number,
  newFd: number,
  newPath: number,
  newLength: number,
): number {
  const source = process.descriptors.directory(oldFd, Right.PATH_LINK_SOURCE);
  const target = process.descriptors.directory(newFd, Right.PATH_LINK_TARGET);
  paths.link(
    source,
    pathAt(memory, oldPath, oldLength),
    lastOf(oldFlags),
    target,
    pathAt(memory, newPath, newLength),
  );
  return Errno.SUCCESS;
}

function readlink(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  path: number,
  length: number,
  buffer: number,
  bufferLength: number,
  result: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_READLINK);
  const into = bytesAt(memory, buffer, bufferLength);
  checkInside(memory, result, 4);
  const target = new TextEncoder().encode(paths.readlink(directory, pathAt(memory, path, length)));
  const used = Math.min(target.length, into.length);
  into.set(target.subarray(0, used));
  memory.view.setUint32(result, used, true);
  return Errno.SUCCESS;
}

function removeDirectory(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  path: number,
  length: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_REMOVE_DIRECTORY);
  paths.removeDirectory(directory, pathAt(memory, path, length));
  return Errno.SUCCESS;
}

function unlinkFile(
  process: WasiProcess,
  memory: GuestMemory,
  fd: number,
  path: number,
  length: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_UNLINK_FILE);
  paths.unlinkFile(directory, pathAt(memory, path, length));
  return Errno.SUCCESS;
}

function rename(
  process: WasiProcess,
  memory: GuestMemory,
  oldFd: number,
  oldPath: number,
  oldLength: number,
  newFd: number,
  newPath: number,
  newLength: number,
): number {
  const source = process.descriptors.directory(oldFd, Right.PATH_RENAME_SOURCE);
  const target = process.descriptors.directory(newFd, Right.PATH_RENAME_TARGET);
  paths.rename(source, pathAt(memory, oldPath, oldLength), target, pathAt(memory, newPath, newLength));
  return Errno.SUCCESS;
}

function symlink(
  process: WasiProcess,
  memory: GuestMemory,
  target: number,
  targetLength: number,
  fd: number,
  path: number,
  length: number,
): number {
  const directory = process.descriptors.directory(fd, Right.PATH_SYMLINK);
  const text = pathAt(memory, target, targetLength);
  paths.symlink(text, directory, pathAt(memory, path, length));
  return Errno.SUCCESS;
}

export const PATH_FUNCTIONS: readonly WasiFunction[] = [
  wasiFunction("path_create_directory", "iii", createDirectory),
  wasiFunction("path_filestat_get", "iiiii", getFilestat),
  wasiFunction("path_filestat_set_times", "iiiiIIi", setTimes),
  wasiFunction("path_link", "iiiiiii", link),
  wasiFunction("path_readlink", "iiiiii", readlink),
  wasiFunction("path_remove_directory", "iii", removeDirectory),
  wasiFunction("path_rename", "iiiiii", rename),
  wasiFunction("path_symlink", "iiiii", symlink),
  wasiFunction("path_unlink_file", "iii", unlinkFile),
];
