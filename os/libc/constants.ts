/** Numbers of Linux that the calls in `symbols.ts` take, from <fcntl.h>, <linux/stat.h>, <linux/fs.h> and others. */

/** All that differs between the architectures. The structs in use have one layout on both; `struct stat` would not. */
export const BY_ARCHITECTURE = {
  x86_64: {
    open: { DIRECTORY: 0o200000, NOFOLLOW: 0o400000 },
    sys: { getdents64: 217, mknodat: 259, renameat2: 316, statx: 332 },
  },
  aarch64: {
    open: { DIRECTORY: 0o40000, NOFOLLOW: 0o100000 },
    sys: { getdents64: 61, mknodat: 33, renameat2: 276, statx: 291 },
  },
} as const;

/** openat(2) flags of this machine. `O` in 9p/ has those that the wire carries. */
export const OPEN = {
  RDONLY: 0,
  RDWR: 2,
  CREAT: 0o100,
  EXCL: 0o200,
  NOCTTY: 0o400,
  TRUNC: 0o1000,
  APPEND: 0o2000,
  NONBLOCK: 0o4000,
  DSYNC: 0o10000,
  ...BY_ARCHITECTURE[Deno.build.arch].open,
  NOATIME: 0o1000000,
  CLOEXEC: 0o2000000,
  SYNC: 0o4010000,
  PATH: 0o10000000,
} as const;

/** Flags of the *at calls. */
export const AT = {
  FDCWD: -100,
  SYMLINK_NOFOLLOW: 0x100,
  REMOVEDIR: 0x200,
  SYMLINK_FOLLOW: 0x400,
  EMPTY_PATH: 0x1000,
  STATX_FORCE_SYNC: 0x2000,
  STATX_DONT_SYNC: 0x4000,
} as const;

/** Numbers of system calls, of <asm/unistd.h>. From 424 on, all architectures have the same. */
export const SYS = {
  ...BY_ARCHITECTURE[Deno.build.arch].sys,
  close_range: 436,
  getxattrat: 464,
} as const;

export const RENAME_NOREPLACE = 1;
export const RENAME_EXCHANGE = 2;
export const F_SETFD = 2;
export const F_SETFL = 4;
export const F_DUPFD_CLOEXEC = 1030;
export const F_ADD_SEALS = 1033;
export const F_GET_SEALS = 1034;
export const F_SEAL = { SEAL: 1, SHRINK: 2, GROW: 4 } as const;
/** Flags of memfd_create(2). */
export const MFD = { CLOEXEC: 1, ALLOW_SEALING: 2 } as const;
export const FALLOC_FL = { KEEP_SIZE: 1, PUNCH_HOLE: 2 } as const;
export const SEEK_SET = 0;
export const SEEK_END = 2;
export const RLIMIT_NOFILE = 7;
export const SIGXFSZ = 25;
export const SIG_DFL = 0;
export const SIG_IGN = 1;
export const PROT_READ = 1;
export const PROT_WRITE = 2;
export const MAP_SHARED = 1;
export const POLLIN = 0x01;
export const POLLERR = 0x08;
export const POLLHUP = 0x10;
/** utimensat(2): tv_nsec for "now" and for "leave it". */
export const UTIME_NOW = 0x3fffffff;
export const UTIME_OMIT = 0x3ffffffe;
/** statfs(2) f_type of ext2 to ext4, XFS, Btrfs and F2FS. */
export const DISK_MAGICS = [0xef53, 0x58465342, 0x9123683e, 0xf2f52010];
export const ZFS_SUPER_MAGIC = 0x2fc12fc1;
export const TMPFS_MAGIC = 0x01021994;
/** statfs(2) f_type of overlayfs. */
export const OVERLAYFS_SUPER_MAGIC = 0x794c7630;
/** Longest path or symlink target that the kernel takes, with its NUL. */
export const PATH_MAX = 4096;
/** Bounds of the kernel on one extended attribute and on the list of their names, in bytes. */
export const XATTR_SIZE_MAX = 65536;
export const XATTR_LIST_MAX = 65536;

export const AF_UNIX = 1;
export const AF_INET = 2;
export const AF_INET6 = 10;
export const SOCK_STREAM = 1;
export const SOCK_DGRAM = 2;
export const SOCK_SEQPACKET = 5;
export const SHUT_WR = 1;
export const MSG_CMSG_CLOEXEC = 0x40000000;
export const SHUT_RDWR = 2;
export const MSG_PEEK = 2;
export const MSG_DONTWAIT = 0x40;
export const MSG_NOSIGNAL = 0x4000;
/** `[level, name]`, as in socket(7) and tcp(7). */
export const SOCKET_OPTION = {
  SO_SNDBUF: [1, 7],
  SO_KEEPALIVE: [1, 9],
  SO_LINGER: [1, 13],
  SO_RCVLOWAT: [1, 18],
  SO_ACCEPTCONN: [1, 30],
  TCP_NODELAY: [6, 1],
  TCP_KEEPIDLE: [6, 4],
  TCP_KEEPINTVL: [6, 5],
  TCP_DEFER_ACCEPT: [6, 9],
  TCP_INFO: [6, 11],
  TCP_USER_TIMEOUT: [6, 18],
} as const;

/** -1 for chown(2): leave this id as it is. */
export const KEEP_ID = 0xffffffff;
