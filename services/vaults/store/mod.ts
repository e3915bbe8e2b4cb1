/**
 * Where a vault's sealed files lie: in a folder, or on a member of the mesh. It has no key and understands none of them.
 *
 * @module
 */
export { BUCKET, type BucketSettings } from "./bucket_settings.ts";
export { FolderStore } from "./folder_store.ts";
export { RemoteStore } from "./remote_store.ts";
export { serveStore } from "./serve_store.ts";
export {
  FOLDER,
  folderName,
  GROUPS,
  HEAD,
  HEADS,
  listSizes,
  type LockMode,
  OBJECT,
  OBJECT_BYTES_MAX,
  type ObjectSizes,
  sweep,
  UNREADABLE_HEAD,
  type VaultStore,
} from "./vault_store.ts";
export { Outage, outlastOutage, retryingReader } from "./outage.ts";
export { packState, type State, unpackState } from "./state_object.ts";
export { DiskGate } from "./disk_gate.ts";
export { Watchdog, type WatchOptions } from "./watchdog.ts";
export { lockWhenFree } from "./lock_when_free.ts";
