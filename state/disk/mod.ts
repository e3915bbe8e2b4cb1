/**
 * A folder on a disk: the real one, and a simulated one that loses power.
 *
 * @module
 */
export type { Disk, DiskFile, DiskMapping, DiskStat, OpenOptions } from "./disk.ts";
export { type Random, seeded } from "./random.ts";
export { readingDisk, realDisk } from "./real.ts";
export { DISK_FULL, diskFull, type Room, roomAt, roomForVersions } from "./room.ts";
export { RoomBudget } from "./room_budget.ts";
export { SimulatedDisk, type SimulatedDiskOptions } from "./simulated_disk.ts";
