/**
 * A folder on a disk, behind an interface, so that tests can put the disk of `testing/` in its place and cut its power.
 *
 * @module
 */
export type { Disk, DiskFile, DiskMapping, OpenOptions } from "./disk.ts";
export { type Random, seeded } from "./random.ts";
export { readingDisk, realDisk } from "./real.ts";
export { DISK_FULL, diskFull, type Room, roomAt, roomForVersions } from "./room.ts";
export { RoomBudget } from "./room_budget.ts";
