/** A folder of this machine as a file server. */
export { FileStamp } from "./file_stamp.ts";
export { FileWatch } from "./file_watch.ts";
export { type Mounted, readMounts } from "./mounts/mount_table.ts";
export { OwnMounts } from "./mounts/own_mounts.ts";
export { host, type HostServer } from "./host.ts";
export { kernelLocks } from "./kernel_locks.ts";
export type { Handle } from "./handle.ts";
export type { Dentry } from "./dentry.ts";
