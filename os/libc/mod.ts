/**
 * libc by FFI, for the system calls that Deno lacks. Importing it opens nothing. Every part may import it.
 *
 * @module
 */
export { closeInheritedOnExec, closeOnExec } from "./close_on_exec.ts";
export * from "./constants.ts";
export { endpointOf, isAtEndpoint, MAPPED } from "./endpoint.ts";
export { c, errno, failure, hasLibc, interrupted, openLibc, withLibc } from "./libc.ts";
export { listDirectory } from "./list_directory.ts";
export {
  connectUnix,
  descriptorOf,
  duplicateSocket,
  listenerAt,
  peerOf,
  resetConnection,
  setSocketOption,
  socketsAt,
  stopWatching,
  type TcpInfo,
  tcpInfo,
} from "./sockets.ts";
export { syncFileSystem } from "./sync_file_system.ts";
export { hasEncryptedInode } from "./has_encrypted_inode.ts";
