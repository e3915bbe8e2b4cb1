import { Buffer } from "node:buffer";
import { c, RLIMIT_NOFILE, SIG_IGN } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { type Caller, hasSignal } from "./caller.ts";
import { SIGNALS } from "./libc.ts";

/** Of spawn.h. */
const SETSIGDEF = 0x04;
const SETSIGMASK = 0x08;
const SETSID = 0x80;
/** More than `posix_spawnattr_t` has. */
const ATTRIBUTES_BYTES = 512;
const { ENOENT, EACCES, ENOTDIR } = Errno;
const ENOEXEC = 8;
const PATH_DEFAULT = "/usr/local/bin:/usr/bin:/bin";

/**
 * Starts a program as execvp(3) would in the caller's process, and returns its pid or the errno. Deno.Command takes no bytes
 * but UTF-8, and resets signals.
 */
export function spawn(
  words: readonly string[],
  { environment, ignored, blocked, filesMax }: Caller,
  hasOwnSession: boolean,
): { pid: number } | { errno: number } {
  // A child can only inherit that a signal is ignored. With SIGCHLD, this process would not learn how the child ends.
  for (let signal = 1; signal <= 64; signal++) {
    if (hasSignal(ignored, signal) && signal !== SIGNALS.SIGCHLD) c.signal(signal, SIG_IGN);
  }
  const attributes = new Uint8Array(ATTRIBUTES_BYTES);
  c.posix_spawnattr_init(attributes);
  c.posix_spawnattr_setsigdefault(attributes, signalSet(~BigInt(`0x${ignored}`)));
  c.posix_spawnattr_setsigmask(attributes, signalSet(BigInt(`0x${blocked}`)));
  c.posix_spawnattr_setflags(attributes, SETSIGDEF | SETSIGMASK | (hasOwnSession ? SETSID : 0));

  const pid = new Int32Array(1);
  const envp = stringArray(environment);
  const start = (path: string, argv: readonly string[]) =>
    c.posix_spawn(pid, Buffer.from(`${path}\0`, "latin1"), null, attributes, stringArray(argv), envp);
  const limit = new BigUint64Array(2);
  c.getrlimit(RLIMIT_NOFILE, limit);
  if (filesMax !== undefined) c.setrlimit(RLIMIT_NOFILE, limit.with(0, BigInt(filesMax)));
  try {
    let failure: number = ENOENT;
    for (const path of pathsOf(words[0], environment)) {
      let errno = start(path, words);
      // A script without `#!`.
      if (errno === ENOEXEC) errno = start("/bin/sh", ["/bin/sh", path, ...words.slice(1)]);
      if (errno === 0) return { pid: pid[0] };
      if (errno === EACCES) failure = errno;
      else if (errno !== ENOENT && errno !== ENOTDIR) return { errno };
    }
    return { errno: failure };
  } finally {
    c.setrlimit(RLIMIT_NOFILE, limit);
  }
}

/** The sbin folders come last, as cron's PATH lacks them. */
function pathsOf(program: string, environment: readonly string[]): string[] {
  if (program === "" || program.includes("/")) return [program];
  const folders = environment.find((entry) => entry.startsWith("PATH="))?.slice("PATH=".length) ||
    PATH_DEFAULT;
  return [...folders.split(":"), "/sbin", "/usr/sbin"].map((folder) => `${folder || "."}/${program}`);
}

/** A `sigset_t`. sigaddset(3) refuses glibc's own two signals, which posix_spawn would then leave ignored. */
function signalSet(bits: bigint): BigUint64Array<ArrayBuffer> {
  return new BigUint64Array(16).with(0, bits);
}

/** A `char *[]` that ends with NULL. The strings follow in the same buffer, so they live as long as it does. */
function stringArray(texts: readonly string[]): Uint8Array<ArrayBuffer> {
  let at = (texts.length + 1) * 8;
  const bytes = Buffer.from(new ArrayBuffer(texts.reduce((sum, text) => sum + text.length + 1, at)));
  const address = Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes));
  for (const [index, text] of texts.entries()) {
    bytes.writeBigUInt64LE(address + BigInt(at), index * 8);
    at += bytes.write(text, at, "latin1") + 1;
  }
  return bytes;
}
