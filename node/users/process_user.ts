import { c } from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";

/** `struct passwd` of glibc on LP64, in words of 8 bytes. */
const PASSWD = { words: 6, pw_name: 0, pw_dir: 4 };
const STRINGS_BYTES_MAX = 1024 * 1024;

/** The user that this process runs as. */
export interface ProcessUser {
  readonly uid: number;
  /** Undefined for a number that no table of this machine knows, as in containers. */
  readonly name: string | undefined;
  /** Undefined where there is no name. */
  readonly home: string | undefined;
}

/**
 * Who runs this process, by the system's own tables (getpwuid(3)), and not by $USER: containers, cron and
 * systemd do not set that, and su(1) and setpriv(1) leave the old value.
 */
export function processUser(): ProcessUser {
  const uid = Deno.uid() ?? 0;
  // As `userInfo` of node:os, which takes 10 ms to load. The entry's strings point into `strings`.
  const entry = new BigUint64Array(PASSWD.words);
  const found = new BigUint64Array(1);
  for (let bytes = 1024; bytes <= STRINGS_BYTES_MAX; bytes *= 4) {
    const strings = new Uint8Array(bytes);
    if (c.getpwuid_r(uid, entry, strings, BigInt(bytes), found) === Errno.ERANGE) continue;
    if (found[0] === 0n) break;
    const start = Deno.UnsafePointer.value(Deno.UnsafePointer.of(strings));
    const text = (word: number) => {
      const at = Number(entry[word] - start);
      return new TextDecoder().decode(strings.subarray(at, strings.indexOf(0, at)));
    };
    return { uid, name: text(PASSWD.pw_name), home: text(PASSWD.pw_dir) };
  }
  return { uid, name: undefined, home: undefined };
}

/** The identity that this process claims to a 9P server: its user's name, or the uid if it has none. */
export function processClaim({ uid, name } = processUser()): { uname: string; nUname?: number } {
  return name === undefined ? { uname: String(uid), nUname: uid } : { uname: name };
}
