/** Mounts a FUSE file system: by mount(2) as root, else by fusermount3, as libfuse's lib/mount.c does. */
import { bytesOfPath, NineError } from "../../../9p/mod.ts";
import { withAppArmorAdvice } from "../../../lib/apparmor_advice.ts";
import {
  AF_UNIX,
  c,
  errno,
  F_SETFD,
  F_SETFL,
  failure,
  MSG_CMSG_CLOEXEC,
  MSG_DONTWAIT,
  OPEN,
  SOCK_STREAM,
} from "../../../os/libc/mod.ts";

export interface MountPoint {
  /** An absolute path. */
  readonly folder: string;
  /** The name that mount(8) and df show as the device. */
  readonly source: string;
  /** Whether other users may enter the mount. */
  readonly allowOther: boolean;
  /** Whether the server or the daemon checks the mounting user's permissions, and may grant more than the bits show. */
  readonly serverChecksAccess?: boolean;
  readonly readOnly: boolean;
  /** The path of fusermount3. Root does without. */
  readonly fusermount: string | undefined;
}

const MS_RDONLY = 1n;
const MS_NOSUID_NODEV = 6n;
const SCM_RIGHTS = 1;

/** Returns the descriptor that the mount's requests come from; it does not block. Throws the reason for a refusal. */
export async function mountDevice(point: MountPoint): Promise<number> {
  // The server sees one user, so the kernel has to check the permissions of any others.
  const kernelChecks = point.allowOther || !point.serverChecksAccess;
  const options = (kernelChecks ? ",default_permissions" : "") + (point.allowOther ? ",allow_other" : "");
  const fd = Deno.uid() === 0 ? bySystemCall(point, options) : await byFusermount(point, options);
  c.fcntl(fd, F_SETFL, OPEN.NONBLOCK);
  return fd;
}

function bySystemCall({ folder, source, readOnly }: MountPoint, options: string): number {
  const fd = c.open(cString("/dev/fuse"), OPEN.RDWR | OPEN.CLOEXEC, 0);
  if (fd < 0) throw failure(errno(), "Cannot open /dev/fuse");
  const data = `fd=${fd},rootmode=40000,user_id=0,group_id=${Deno.gid()}${options}`;
  const flags = MS_NOSUID_NODEV | (readOnly ? MS_RDONLY : 0n);
  if (c.mount(cString(source), cString(folder), cString("fuse.lux9"), flags, cString(data)) === 0) return fd;
  const refusal = failure(errno(), "The kernel refuses the mount (a container needs --cap-add SYS_ADMIN)");
  c.close(fd);
  throw refusal;
}

async function byFusermount(point: MountPoint, options: string): Promise<number> {
  const ends = new Int32Array(2);
  if (c.socketpair(AF_UNIX, SOCK_STREAM | OPEN.CLOEXEC, 0, ends) < 0) {
    throw failure(errno(), "Cannot make a socket");
  }
  const [ours, theirs] = ends;
  try {
    c.fcntl(theirs, F_SETFD, 0);
    const fsname = point.source.replace(/[\\,]/g, "\\$&");
    const all = `${point.readOnly ? "ro" : "rw"},nosuid,nodev${options},subtype=lux9,fsname=${fsname}`;
    const { success, stderr } = await new Deno.Command(point.fusermount ?? "fusermount3", {
      args: ["-o", all, "--", point.folder],
      env: { _FUSE_COMMFD: `${theirs}` },
      stdin: "null",
    }).output();
    if (!success) throw new NineError("EPERM", withAppArmorAdvice(new TextDecoder().decode(stderr).trim()));
    return receiveDescriptor(ours);
  } finally {
    c.close(ours);
    c.close(theirs);
  }
}

/** cmsg(3). One block holds all that recvmsg looks at; the constants are offsets in bytes. */
function receiveDescriptor(socket: number): number {
  const IOVEC = 56;
  const CONTROL = 72;
  const DATA = 96;
  const block = new BigUint64Array(new ArrayBuffer(DATA + 8));
  const address = (offset: number) => Deno.UnsafePointer.value(Deno.UnsafePointer.of(block)) + BigInt(offset);
  const msghdr = [0n, 0n, address(IOVEC), 1n, address(CONTROL), BigInt(DATA - CONTROL), 0n];
  block.set([...msghdr, address(DATA), 1n]);
  const count = c.recvmsg(socket, block, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  const [_level, type, fd] = new Int32Array(block.buffer, CONTROL + 8, 3);
  if (count > 0 && type === SCM_RIGHTS) return fd;
  throw new NineError("EPROTO", "fusermount3 reported success, but sent no descriptor");
}

function cString(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.of(...bytesOfPath(text), 0);
}
