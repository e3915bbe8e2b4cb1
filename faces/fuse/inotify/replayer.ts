/**
 * The process that makes the system calls for `Replay`: one `Order` a line in, an empty line out when it is done. A thread of the
 * daemon would not do: one that waits for its own mount cannot be killed.
 */
import { constants } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { AT, c, OPEN } from "../../../os/libc/mod.ts";

export interface Order {
  readonly does: "create" | "remove" | "modify";
  readonly isDirectory: boolean;
  /** Bytes. */
  readonly folder: readonly number[];
  readonly name: readonly number[];
}

/** UTIME_OMIT and UTIME_NOW: a new mtime alone is IN_MODIFY. */
const TIMES = BigInt64Array.of(0n, 2n ** 30n - 2n, 0n, 2n ** 30n - 1n);

const encoder = new TextEncoder();
const password = encoder.encode(`${Deno.env.get("LUX9_REPLAY_XATTR")}\0`);

for await (const line of createInterface({ input: process.stdin })) {
  const order: Order = JSON.parse(line);
  const fd = c.open(Uint8Array.of(...order.folder, 0), OPEN.PATH | OPEN.DIRECTORY, 0);
  // A directory that was removed on the server cannot be opened, and fgetxattr(2) refuses O_PATH.
  const opened = encoder.encode(`/proc/self/fd/${fd}\0`);
  // The path may lead elsewhere by now, where the call would be real. Only our daemon knows this attribute.
  if (c.getxattr(opened, password, null, 0) === 0) replay(fd, order);
  c.close(fd);
  Deno.stdout.writeSync(Uint8Array.of(0x0a));
}

function replay(fd: number, { does, isDirectory, name: bytes }: Order): void {
  const name = Uint8Array.of(...bytes, 0);
  if (does === "remove") {
    c.unlinkat(fd, name, isDirectory ? AT.REMOVEDIR : 0);
    return;
  }
  // An event tells only whether the file is a directory.
  if (does === "create" && (isDirectory ? c.mkdirat : c.mkfifoat)(fd, name, 0) === 0) {
    // The lookup gives the real directory its name back, for a program that works in it already.
    isDirectory && c.faccessat(fd, name, constants.F_OK, 0);
    return;
  }
  c.utimensat(fd, name, TIMES, AT.SYMLINK_NOFOLLOW);
}
