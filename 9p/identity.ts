import type { U64 } from "./qid.ts";

/** The attribute that says which file this is. It can be read where the file can be found, and is in no list. */
export const IDENTITY_XATTR = "user.lux9.identity";

/**
 * Where a file is stored, and which one it is there. Every server that shows the file reports the same
 * identity, on any node, as long as the file exists and those servers run.
 */
export interface Identity {
  /** Which file system, volume or tree. */
  readonly store: string;
  readonly file: string;
  /** The store shows files of others, as a network file system does: they may have another identity elsewhere. */
  readonly isRelayed: boolean;
  /** The qid.path that it was found by, from which a mount of its tree makes the inode number. */
  readonly qidPath?: U64;
}

export function formatIdentity({ store, file, isRelayed }: Identity): string {
  return `${isRelayed ? "relayed" : "stored"} ${store} ${file}`;
}

/** Undefined for what is no identity. */
export function parseIdentity(text: string): Identity | undefined {
  const [, kind, store, file] = /^(stored|relayed) (\S+) (\S+)$/.exec(text) ?? [];
  return kind === undefined ? undefined : { store, file, isRelayed: kind === "relayed" };
}

/** Whether two files are one. Undefined where that is not known for sure. */
export function isSameFile(one: Identity | undefined, other: Identity | undefined): boolean | undefined {
  if (one === undefined || other === undefined) return undefined;
  if (one.store === other.store) return one.file === other.file;
  if (isMountOf(one, other) || isMountOf(other, one)) return true;
  return one.isRelayed || other.isRelayed ? undefined : false;
}

/** Smaller numbers may well belong to two different files. */
const QID_PATH_MIN = 2 ** 32;
/** 9pfuse puts the qid's type above the path. */
const PATH_BITS = 2n ** 56n - 1n;
/** Whether `seen` is a file of a mounted 9P tree, and that file `one` of the tree. */
function isMountOf(seen: Identity, { qidPath = 0 }: Identity): boolean {
  if (!seen.isRelayed || qidPath < QID_PATH_MIN || !/^\d{1,20}$/.test(seen.file)) return false;
  return (BigInt(seen.file) & PATH_BITS) === BigInt(qidPath);
}

/** f_type of statfs(2) of what Linux mounts by 9P, and what it adds to a qid.path for an inode number. */
const V9FS_MAGIC = 0x01021997;
const V9FS_OFFSET = 2n;
/** f_type of file systems whose files another machine or program keeps, which may show them elsewhere as well. */
const RELAYED_MAGICS: ReadonlySet<number> = new Set([
  0x65735546, // fuse
  V9FS_MAGIC,
  0x6969, // nfs
  0x517b, // smb
  0xfe534d42, // smb2
  0xff534d42, // cifs
  0x00c36400, // ceph
  0x5346414f, // afs
  0x6b414653, // kafs
  0x73757245, // coda
  0x0bd00bd0, // lustre
  0x786f4256, // vboxsf
]);

export function isRelayedFileSystem(magic: number): boolean {
  return RELAYED_MAGICS.has(magic);
}

/** A file of this machine. */
export interface MachineFile {
  /** `major:minor` of its file system, and f_type of that. */
  readonly device: string;
  readonly magic: number;
  readonly inode: bigint;
}

const stores = new Map<string, Promise<string>>();

/** A file's identity for all programs on the machine, also in containers. It contains only a hash of the boot id. */
export async function machineIdentity({ device, magic, inode }: MachineFile): Promise<Identity> {
  let store = stores.get(device);
  if (store === undefined) stores.set(device, store = hashed(device));
  const file = magic === V9FS_MAGIC ? inode - V9FS_OFFSET : inode;
  return { store: await store, file: `${file}`, isRelayed: isRelayedFileSystem(magic) };
}

async function hashed(device: string): Promise<string> {
  const boot = await Deno.readTextFile("/proc/sys/kernel/random/boot_id");
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(`${boot.trim()} ${device}`));
  return new Uint8Array(digest, 0, 16).toHex();
}
