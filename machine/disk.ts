import { Buffer } from "node:buffer";
import { pause } from "../lib/async/pause.ts";
import { c } from "../os/libc/mod.ts";
import { DISK, DISK_LABEL } from "./layout.ts";
import { log } from "./report.ts";
import { mount, MS, namesIn } from "./system.ts";

/** `struct ext4_super_block` starts 1024 bytes into the device. */
const SUPERBLOCK = { s_magic: 1024 + 0x38, s_volume_name: 1024 + 0x78, end: 2048 };
const EXT4_MAGIC = 0xef53;
const LABEL_BYTES = 16;
const UNMOUNT_TRIES = 50;
const UNMOUNT_PAUSE_MS = 100;

/** The first disk or partition that has the machine's file system. */
export function findDisk(): string | undefined {
  return namesIn("/sys/class/block").map((name) => `/dev/${name}`).find((path) =>
    labelOf(path) === DISK_LABEL
  );
}

function labelOf(path: string): string | undefined {
  const start = Buffer.alloc(SUPERBLOCK.end);
  try {
    using device = Deno.openSync(path);
    device.readSync(start);
  } catch {
    // A card reader without a card.
    return undefined;
  }
  if (start.readUInt16LE(SUPERBLOCK.s_magic) !== EXT4_MAGIC) return undefined;
  return start.toString("utf8", SUPERBLOCK.s_volume_name, SUPERBLOCK.s_volume_name + LABEL_BYTES).split(
    "\0",
  )[0];
}

/** After a loss of power, mounting replays the journal. */
export function mountDisk(device: string): void {
  Deno.mkdirSync(DISK, { recursive: true });
  mount(device, DISK, "ext4", MS.NOSUID | MS.NODEV | MS.NOATIME, "errors=remount-ro");
  log(`Mounted ${device}`);
}

export async function unmountDisk(): Promise<void> {
  // Processes that were just killed still have files open.
  for (let tries = 0; tries < UNMOUNT_TRIES; tries++) {
    if (c.umount(Buffer.from(`${DISK}\0`)) === 0) return log("Unmounted the disk");
    await pause(UNMOUNT_PAUSE_MS);
  }
  mount("", DISK, "", MS.REMOUNT | MS.RDONLY);
  log("The disk is busy, and was made read-only");
}
