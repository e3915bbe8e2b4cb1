/**
 * A tree as a folder of this machine: a FUSE daemon that speaks to the kernel itself, without libfuse.
 *
 * @module
 */
export { IO_BYTES_MAX } from "./kernel/abi.ts";
export { type KernelFeatures, readFeatures } from "./kernel/features.ts";
export { mountDevice, type MountPoint } from "./kernel/mount.ts";
export { Owners } from "./owners.ts";
export { FuseSession, type SessionOptions } from "./session.ts";
export { type Polled, Poller, POLLOUT } from "./kernel/poller.ts";
export { dialPolled } from "./kernel/socket.ts";
export { treePathOf } from "./tree_path.ts";
