import { pathOfText, qidType, S } from "../../../9p/interface/mod.ts";
import type { Qid } from "../../../9p/mod.ts";
import type { Device } from "./device.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { readDevice } from "./device.ts";
import { readFlags } from "./flags.ts";
import { stat } from "../libc/statx.ts";

/**
 * One file of the machine, whatever its names. It is known by (device, inode number, time of birth): an inode number
 * alone is given out again as soon as a file is gone.
 */
export class Inode {
  /** `S` type bits. */
  readonly type: number;
  readonly #inoLow = stat.inoLow;
  readonly #inoHigh = stat.inoHigh;
  readonly #btimeSec = stat.btimeSec;
  readonly #btimeNsec = stat.btimeNsec;
  #ctimeSec = stat.ctimeSec;
  #ctimeNsec = stat.ctimeNsec;
  /** Not yet folded to 32 bits. */
  #version: number;
  /** How many dentries of the table this file has. */
  places = 0;

  /** Built from the last stat. `versionMin` is the lowest version allowed. */
  constructor(
    /** qid.path: the same for as long as the file lives, and unique among the known files. */
    readonly path: number,
    readonly device: Device,
    /** Qt.APPEND, Qt.EXCL, Qt.TMP. */
    public flags: number,
    versionMin: number,
  ) {
    this.type = stat.mode & S.IFMT;
    this.#version = Math.max(versionMin, ticks(this.#ctimeSec, this.#ctimeNsec));
  }

  get isDir(): boolean {
    return this.type === S.IFDIR;
  }
  get isRegular(): boolean {
    return this.type === S.IFREG;
  }
  get isSymlink(): boolean {
    return this.type === S.IFLNK;
  }

  qid(): Qid {
    const version = isStream(this.type) ? 0 : fold(this.#version);
    return { type: qidType(this.type) | this.flags, version, path: this.path };
  }

  /** Whether the last stat was of this file. */
  isLastStat(): boolean {
    return stat.inoLow === this.#inoLow && stat.inoHigh === this.#inoHigh &&
      stat.dev === this.device.number &&
      (!this.device.hasBirth || (stat.btimeNsec === this.#btimeNsec && stat.btimeSec === this.#btimeSec));
  }

  /** Advances the version if the last stat, which was of this file, shows a new ctime. */
  observe(): void {
    const nsec = stat.ctimeNsec;
    const sec = stat.ctimeSec;
    if (nsec === this.#ctimeNsec && sec === this.#ctimeSec) return;
    this.#ctimeSec = sec;
    this.#ctimeNsec = nsec;
    this.#version = Math.max(this.#version + 1, ticks(sec, nsec));
  }

  /** Call after a stat of this file. The result, called after the next stat, restores the version if only ctime changed. */
  keepVersion(): () => void {
    const version = this.#version;
    const contents = () => `${stat.size} ${stat.mtimeSec} ${stat.mtimeNsec}`;
    const before = contents();
    // Another program may have written between the two looks.
    return () => {
      if (contents() === before) this.#version = version;
    };
  }

  /** We changed the content: a new version, even within one tick of the clock. */
  changed(): void {
    this.#version++;
  }

  /** The version with its time of change, if the time alone would not give it again; else undefined. */
  ahead(): Ahead | undefined {
    if (this.#version <= ticks(this.#ctimeSec, this.#ctimeNsec)) return undefined;
    return { version: this.#version, ctimeSec: this.#ctimeSec, ctimeNsec: this.#ctimeNsec };
  }
}

interface Ahead {
  version: number;
  ctimeSec: number;
  ctimeNsec: number;
}

/** Interns inodes, and remembers the salts and versions of forgotten ones. */
export class Inodes {
  readonly #known = new Map<number, Inode>();
  readonly #devices = new Map<number, Device>();
  #lastDevice: Device | undefined;
  /** By unsalted path: the salt of a file whose unsalted path belongs, or belonged, to another. */
  readonly #salts = new Bounded<number>(65536);
  /** By path: versions that ran ahead of the time of change when the inode was forgotten. */
  readonly #versions = new Bounded<Ahead>(16384);

  /**
   * The inode of the last stat, which was at `name` (a C string) in `dirfd`. `newFlags` are those of a new
   * file. It is remembered from its first `use` on.
   */
  intern(dirfd: number, name: Uint8Array<ArrayBuffer>, newFlags?: number): Inode {
    const device = this.#device(dirfd, name);
    const path = this.#path(device);
    const known = this.#known.get(path);
    if (known !== undefined) {
      known.observe();
      return known;
    }
    const flags = newFlags ?? readFlags(dirfd, name, device, stat.mode);
    return new Inode(path, device, flags, this.#versionMin(path));
  }

  /**
   * The qid of the last stat, likewise, without making the inode known. Its type has the APPEND, EXCL and TMP
   * bits only if the inode is known already or `withFlags` asks for a second call.
   */
  qid(dirfd: number, name: Uint8Array<ArrayBuffer>, withFlags: boolean): Qid {
    const device = this.#device(dirfd, name);
    const path = this.#path(device);
    const known = this.#known.get(path);
    if (known !== undefined) {
      known.observe();
      return known.qid();
    }
    const version = Math.max(this.#versionMin(path), ticks(stat.ctimeSec, stat.ctimeNsec));
    const type = qidType(stat.mode) | (withFlags ? readFlags(dirfd, name, device, stat.mode) : 0);
    return { type, version: isStream(stat.mode & S.IFMT) ? 0 : fold(version), path };
  }

  /** A qid for a name whose file may not be looked at. */
  guess(inoLow: number, inoHigh: number, dev: number, type: number): Qid {
    return { type: qidType(type), version: 1, path: mix(inoLow, inoHigh, dev, 0, 0, 0) };
  }

  /** One more dentry has the inode. */
  use(inode: Inode): void {
    inode.places++;
    if (!this.#known.has(inode.path)) this.#known.set(inode.path, inode);
  }

  /** One dentry fewer has the inode. It is forgotten with the last. */
  unuse(inode: Inode): void {
    inode.places--;
    if (inode.places > 0 || this.#known.get(inode.path) !== inode) return;
    this.#known.delete(inode.path);
    const ahead = inode.ahead();
    if (ahead !== undefined) this.#versions.set(inode.path, ahead);
  }

  /**
   * The file of the last stat has lost its last name: whatever file has the same inode number and time of
   * birth from now on is another one (rule R19), also if it was made within the same tick of the filesystem's
   * clock.
   */
  retire(): void {
    const birth = this.#devices.get(stat.dev)?.hasBirth === true ? stat.btimeSec : 0;
    // Only a file created just now can be confused with the next one.
    if (birth !== 0 && Math.abs(Date.now() / 1000 - birth) > 10) return;
    const base = this.#mixed(birth !== 0, 0);
    this.#salts.set(base, (this.#salts.get(base) ?? 0) + 1);
  }

  #device(dirfd: number, name: Uint8Array<ArrayBuffer>): Device {
    const number = stat.dev;
    if (this.#lastDevice?.number === number) return this.#lastDevice;
    return this.#lastDevice = this.#devices.getOrInsertComputed(
      number,
      () => readDevice(number, dirfd, name),
    );
  }

  #path(device: Device): number {
    const base = this.#mixed(device.hasBirth, 0);
    const first = this.#salts.size === 0 ? 0 : this.#salts.get(base) ?? 0;
    for (let salt = first;; salt++) {
      const path = salt === 0 ? base : this.#mixed(device.hasBirth, salt);
      const known = this.#known.get(path);
      if (known !== undefined && !known.isLastStat()) continue;
      if (salt !== first) this.#salts.set(base, salt);
      return path;
    }
  }

  #mixed(hasBirth: boolean, salt: number): number {
    return mix(
      stat.inoLow,
      stat.inoHigh,
      stat.dev,
      hasBirth ? stat.btimeSec : 0,
      hasBirth ? stat.btimeNsec : 0,
      salt,
    );
  }

  #versionMin(path: number): number {
    if (this.#versions.size === 0) return 0;
    const ahead = this.#versions.get(path);
    if (ahead === undefined) return 0;
    const same = ahead.ctimeNsec === stat.ctimeNsec && ahead.ctimeSec === stat.ctimeSec;
    return same ? ahead.version : ahead.version + 1;
  }
}

/** A map that forgets its oldest entries. */
class Bounded<V> extends Map<number, V> {
  constructor(readonly sizeMax: number) {
    super();
  }

  override set(key: number, value: V): this {
    this.delete(key);
    super.set(key, value);
    evictOldest(this, this.sizeMax);
    return this;
  }
}

/** Shared by all served folders, so that a file has one inode in all of them. */
export const machineInodes = new Inodes();

/** Rule R20: these types have no stored contents. */
function isStream(type: number): boolean {
  return type === S.IFIFO || type === S.IFCHR || type === S.IFSOCK;
}

/** A time in units of 100 µs: a version that starts there grows over restarts, and wraps after five days. */
function ticks(sec: number, nsec: number): number {
  return sec * 10_000 + Math.trunc(nsec / 100_000);
}

/** qid.version: 32 bits, never 0 (rule R20). */
function fold(version: number): number {
  return version % 0xffff_ffff + 1;
}

/** Bit 52 is set for stored files, so that computed files can have lower numbers. */
const STORED = 0x10_0000;

/** Distinguishes this machine's files. machine-id(5) must not be disclosed, so it is hashed. */
const MACHINE = pathOfText(`lux9 ${machineId()}`);
const MACHINE_LOW = MACHINE | 0;
const MACHINE_HIGH = Math.trunc(MACHINE / 0x1_0000_0000);

function machineId(): string {
  try {
    return Deno.readTextFileSync("/etc/machine-id").trim();
  } catch {
    // A container may have none. Times of birth tell its files from others.
    return "";
  }
}

/** 52 bits out of an identity, and `STORED`: two rounds of 32 bits in the manner of MurmurHash3, whose last step spreads each bit. */
function mix(
  inoLow: number,
  inoHigh: number,
  dev: number,
  btimeSec: number,
  btimeNsec: number,
  salt: number,
): number {
  let a = 0x9e3779b9 ^ MACHINE_LOW;
  let b = 0x85ebca6b ^ MACHINE_HIGH;
  const devHigh = Math.trunc(dev / 0x1_0000_0000);
  a = step(a, inoLow), b = step(b, inoHigh ^ inoLow);
  a = step(a, inoHigh), b = step(b, btimeNsec);
  a = step(a, dev | 0), b = step(b, devHigh);
  a = step(a, btimeSec | 0), b = step(b, btimeSec | 0);
  a = step(a, btimeNsec), b = step(b, salt);
  a = step(a, salt ^ b), b = step(b, a);
  return (last(a) & 0x0f_ffff | STORED) * 0x1_0000_0000 + (last(b) >>> 0);
}

function step(hash: number, value: number): number {
  value = Math.imul(value, 0xcc9e2d51);
  value = value << 15 | value >>> 17;
  hash ^= Math.imul(value, 0x1b873593);
  return Math.imul(hash << 13 | hash >>> 19, 5) + 0xe6546b64 | 0;
}

function last(hash: number): number {
  hash = Math.imul(hash ^ hash >>> 16, 0x85ebca6b);
  hash = Math.imul(hash ^ hash >>> 13, 0xc2b2ae35);
  return hash ^ hash >>> 16;
}
