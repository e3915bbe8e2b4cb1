/**
 * One connection to a vault. A vault has a folder for each volume. The calls after `lock` concern the locked folder, and
 * only reads may overlap.
 */
export interface VaultStore {
  /** When a call last moved bytes or names, by `performance.now()`. It shows the progress within a long call. */
  readonly movedMs?: number;
  folders(): Promise<string[]>;
  /** The names of a folder's heads, without waiting for its lock. Throws ENOENT if the folder is missing. */
  heads(folder: string): Promise<string[]>;
  /** Keeps writers out until `close`. Throws EBUSY if somebody else does, and ENOENT if the folder is missing. */
  lock(folder: string, mode: LockMode): Promise<void>;
  /** The heads, or the objects whose names begin with one of `GROUPS`. */
  list(group: string): Promise<string[]>;
  /** The objects of a group, with their sizes. */
  listSizes?(group: string): Promise<ObjectSizes>;
  /** Undefined if it is missing. */
  get(name: string): Promise<Uint8Array | undefined>;
  /** Atomic. Once a head is stored, it and all earlier objects are durable. It may take over an object's buffer. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
  /** Takes all objects that the head does not use, in a store that deletes them late. */
  sweep?(unused: readonly string[]): Promise<void>;
  /** Throws EIO unless both copies of the head in force can be read back, in a store that may confirm a write and lose it. */
  checkHead?(): Promise<void>;
  /** Deletes the locked folder. */
  drop(): Promise<void>;
  close(): void;
}

/** Objects by name. A size is undefined if the store does not tell it. */
export type ObjectSizes = Map<string, number | undefined>;

/** `peek` reads without keeping writers out, so heads may change and objects may go. */
export const LOCK_MODES = ["peek", "read", "write", "create"] as const;
export type LockMode = typeof LOCK_MODES[number];

export const FOLDER = /^lux9-[0-9a-f]{32}$/;
export const OBJECT = /^[0-9a-f]{32}$/;
/** `SERIAL-CHECKSUM.head`, and the same bytes again as `.spare`. */
export const HEAD = /^(\d{12})-([0-9a-f]{32})\.(?:head|spare)$/;
/** Stands for a head of which only damaged copies are left. */
export const UNREADABLE_HEAD = `${"0".repeat(12)}-${"0".repeat(32)}`;
export const HEADS = "heads";
/** Objects are spread over subfolders, as FAT holds only some 16,000 such names in one. */
export const GROUPS: readonly string[] = [..."0123456789abcdef"];
export const OBJECT_BYTES_MAX = 16 * 1024 * 1024;

/** The folder for a volume, from a hash that identifies it. */
export function folderName(hex: string): string {
  return `lux9-${hex.slice(0, 32)}`;
}

export async function listSizes(
  store: Pick<VaultStore, "list" | "listSizes">,
  group: string,
): Promise<ObjectSizes> {
  if (store.listSizes) return await store.listSizes(group);
  return new Map((await store.list(group)).map((name) => [name, undefined]));
}

export async function sweep(
  store: Pick<VaultStore, "sweep" | "remove">,
  unused: readonly string[],
): Promise<void> {
  if (store.sweep) return await store.sweep(unused);
  for (const name of unused) await store.remove(name);
}
