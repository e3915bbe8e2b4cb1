/** The kernel's encryption of a folder, by the ioctls of <linux/fscrypt.h>. Policies of version 2 need no root. */
import { Buffer } from "node:buffer";
import { hkdfSync } from "node:crypto";
import { c, errno, failure, OPEN } from "../../../os/libc/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import type { Method } from "./method.ts";

/** The same on x86_64 and aarch64. */
const FS_IOC = {
  SET_ENCRYPTION_POLICY: 0x800c6613,
  GET_ENCRYPTION_POLICY_EX: 0xc0096616,
  ADD_ENCRYPTION_KEY: 0xc0506617,
  REMOVE_ENCRYPTION_KEY: 0xc0406618,
} as const;
const REQUIREMENT = "which needs Linux 5.4 or later, and ext4 or f2fs";
const ENOKEY = 126;
/** The start of fscrypt_policy_v2: version 2, AES-256-XTS for contents, AES-256-CTS for names, padded to 32 bytes. */
const POLICY = [2, 1, 4, 3, 0, 0, 0, 0];
const KEY_SPEC_TYPE_IDENTIFIER = 2;
const KEY_BYTES = 64;
const IDENTIFIER_BYTES = 16;
const REMOVAL = { FILES_BUSY: 1, OTHER_USERS: 2 } as const;

export const fscrypt: Method = {
  name: "fscrypt",

  obstacle(folder) {
    const number = ioctl(folder, "GET_ENCRYPTION_POLICY_EX", policyArgument());
    if (number === Errno.ENODATA) return undefined;
    if (number === 0) return `${folder} is on fscrypt already, and fscrypt folders do not nest`;
    // A kernel that lacks the ioctl and a file system that lacks encryption give the same error.
    if (number === Errno.ENOTTY) return `The file system of ${folder} has no fscrypt, ${REQUIREMENT}`;
    return `The file system of ${folder} has no fscrypt (for ext4: sudo tune2fs -O encrypt DEVICE)`;
  },

  create(container, master) {
    const policy = Buffer.concat([Buffer.from(POLICY), addKey(container, master)]);
    check(`${container}/open`, "SET_ENCRYPTION_POLICY", policy);
    return Promise.resolve();
  },

  unlock(container, master) {
    const wanted = identifierOf(container);
    if (!wanted) {
      if (ioctl(container, "GET_ENCRYPTION_POLICY_EX", policyArgument()) === Errno.ENOTTY) {
        throw new Exit(
          "failed",
          `${container} was encrypted with fscrypt, ${REQUIREMENT}. Such folders cannot be copied`,
        );
      }
      throw new Exit("failed", `${container}/open is not encrypted: fscrypt folders cannot be copied`);
    }
    const added = addKey(container, master);
    if (!added.equals(wanted)) removeKey(container, added);
    return Promise.resolve(added.equals(wanted));
  },

  lock(container) {
    const identifier = identifierOf(container);
    const flags = identifier ? removeKey(container, identifier) : 0;
    if (flags & REMOVAL.OTHER_USERS) {
      throw new Exit("failed", `Another user has unlocked ${container} too: run lux9 home lock as that user`);
    }
    if (flags & REMOVAL.FILES_BUSY) {
      throw new Exit(
        "failed",
        `Open files in ${container} stay readable: close them, and run lux9 home lock again`,
      );
    }
    return Promise.resolve();
  },
};

/** Adds the key to the file system, and returns the identifier that the kernel computes for it. */
function addKey(container: string, master: Uint8Array): Buffer {
  // fscrypt_add_key_arg: key_spec[40] raw_size[4] key_id[4] reserved[32] raw[]
  const argument = Buffer.alloc(80 + KEY_BYTES);
  argument.writeUInt32LE(KEY_SPEC_TYPE_IDENTIFIER, 0);
  argument.writeUInt32LE(KEY_BYTES, 40);
  // Older kernels want a key of 64 bytes for XTS.
  argument.set(new Uint8Array(hkdfSync("sha512", master, "", "lux9 fscrypt", KEY_BYTES)), 80);
  check(container, "ADD_ENCRYPTION_KEY", argument);
  return argument.subarray(8, 8 + IDENTIFIER_BYTES);
}

/** Returns the flags of `REMOVAL`. The ioctl goes to the container, as an open descriptor of the folder would keep it busy. */
function removeKey(container: string, identifier: Uint8Array): number {
  // fscrypt_remove_key_arg: key_spec[40] removal_status_flags[4] reserved[20]
  const argument = Buffer.alloc(64);
  argument.writeUInt32LE(KEY_SPEC_TYPE_IDENTIFIER, 0);
  argument.set(identifier, 8);
  check(container, "REMOVE_ENCRYPTION_KEY", argument, ENOKEY);
  return argument.readUInt32LE(40);
}

/** Undefined if the folder has no policy. */
function identifierOf(container: string): Buffer | undefined {
  const argument = policyArgument();
  return ioctl(`${container}/open`, "GET_ENCRYPTION_POLICY_EX", argument) === 0
    ? argument.subarray(16)
    : undefined;
}

/** fscrypt_get_policy_ex_arg: policy_size[8] policy[24] */
function policyArgument(): Buffer {
  const argument = Buffer.alloc(32);
  argument[0] = POLICY.length + IDENTIFIER_BYTES;
  return argument;
}

function check(folder: string, request: keyof typeof FS_IOC, argument: Uint8Array, harmless = 0): void {
  const number = ioctl(folder, request, argument);
  if (number !== 0 && number !== harmless) throw failure(number, `FS_IOC_${request} on ${folder}`);
}

/** Returns the errno, or 0. */
function ioctl(folder: string, request: keyof typeof FS_IOC, argument: Uint8Array): number {
  const fd = c.open(Buffer.from(`${folder}\0`), OPEN.RDONLY | OPEN.DIRECTORY | OPEN.CLOEXEC, 0);
  if (fd < 0) return errno();
  const number = c.ioctl(fd, FS_IOC[request], argument as Uint8Array<ArrayBuffer>) < 0 ? errno() : 0;
  c.close(fd);
  return number;
}
