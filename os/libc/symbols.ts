/**
 * The functions of libc that Lux9 calls, each below its C prototype. Linux, LP64.
 *
 * A name that ends in InThread returns a promise. That call runs on another thread, and its errno stays there.
 *
 * Results of type ssize_t are taken as i32: no call here asks for 2 GiB, and an i32 costs no BigInt. Sizes on hot paths
 * are u32, because a number passed for 64 bits leaves V8's fast call and costs 0.2 µs more. A variadic mode
 * (openat) and the arguments of syscall(2) travel in registers like any other integer.
 *
 * glibc 2.27 has every function that is named here (tools/libc_symbols_test.ts). What it got later goes by syscall(2),
 * whose first argument is the call's number, `SYS` in constants.ts.
 */
export const SYMBOLS = {
  /** `int *__errno_location(void);` */
  __errno_location: { parameters: [], result: "pointer" },
  /** `char *strerror(int errnum);` */
  strerror: { parameters: ["i32"], result: "pointer" },
  /** `void _exit(int status);` */
  _exit: { parameters: ["i32"], result: "void" },
  /** `int clone(int (*fn)(void *), void *stack, int flags, void *arg, ...);` */
  clone: { parameters: ["pointer", "pointer", "i32", "u32"], result: "i32" },
  /** The address of `usleep`, as a function for `clone`. */
  usleepAddress: { name: "usleep", type: "pointer" },
  /** `int getpwuid_r(uid_t uid, struct passwd *pwd, char *buf, size_t size, struct passwd **result);` It returns the errno. */
  getpwuid_r: { parameters: ["u32", "buffer", "buffer", "usize", "buffer"], result: "i32" },

  /** `int open(const char *pathname, int flags, ... mode_t mode);` */
  open: { parameters: ["buffer", "i32", "u32"], result: "i32" },
  /** `int openat(int dirfd, const char *pathname, int flags, ... mode_t mode);` */
  openat: { parameters: ["i32", "buffer", "i32", "u32"], result: "i32" },
  /** `syscall(SYS_openat2, int dirfd, const char *pathname, struct open_how *how, size_t size);` */
  openat2: { name: "syscall", parameters: ["i32", "i32", "buffer", "buffer", "usize"], result: "i32" },
  /** `int close(int fd);` */
  close: { parameters: ["i32"], result: "i32" },
  closeInThread: { name: "close", parameters: ["i32"], result: "i32", nonblocking: true },
  /** `syscall(SYS_close_range, unsigned first, unsigned last, unsigned flags);` Since Linux 5.9. */
  closeRangeInThread: {
    name: "syscall",
    parameters: ["i32", "u32", "u32", "u32"],
    result: "i32",
    nonblocking: true,
  },
  /** `int dup3(int oldfd, int newfd, int flags);` */
  dup3: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `int fcntl(int fd, int cmd, ... int arg);` */
  fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `int fcntl(int fd, int cmd, ... struct flock *lock);` */
  fcntlLock: { name: "fcntl", parameters: ["i32", "i32", "buffer"], result: "i32" },
  /** `int ioctl(int fd, unsigned long request, ... void *arg);` */
  ioctl: { parameters: ["i32", "usize", "buffer"], result: "i32" },
  ioctlNumber: { name: "ioctl", parameters: ["i32", "usize", "usize"], result: "i32" },
  /** `int flock(int fd, int operation);` */
  flock: { parameters: ["i32", "i32"], result: "i32" },
  /** `int pipe2(int pipefd[2], int flags);` */
  pipe2: { parameters: ["buffer", "i32"], result: "i32" },
  /** `long syscall(long number, ...);` for calls that take up to three integers. */
  syscall: { parameters: ["i64", "i64", "i64", "i64"], result: "i32" },

  /** `syscall(SYS_statx, int dirfd, const char *pathname, int flags, unsigned mask, struct statx *statxbuf);` */
  statx: { name: "syscall", parameters: ["i32", "i32", "buffer", "i32", "u32", "buffer"], result: "i32" },
  statxInThread: {
    name: "syscall",
    parameters: ["i32", "i32", "buffer", "i32", "u32", "buffer"],
    result: "i32",
    nonblocking: true,
  },
  /** `int statfs(const char *path, struct statfs *buf);` */
  statfs: { parameters: ["buffer", "buffer"], result: "i32" },
  statfsInThread: { name: "statfs", parameters: ["buffer", "buffer"], result: "i32", nonblocking: true },
  /** `int fstatfs(int fd, struct statfs *buf);` */
  fstatfs: { parameters: ["i32", "buffer"], result: "i32" },

  /** `ssize_t pread(int fd, void *buf, size_t count, off_t offset);` */
  pread: { parameters: ["i32", "buffer", "usize", "i64"], result: "i32" },
  /** `ssize_t pwrite(int fd, const void *buf, size_t count, off_t offset);` */
  pwrite: { parameters: ["i32", "buffer", "usize", "i64"], result: "i32" },
  /** `ssize_t read(int fd, void *buf, size_t count);` */
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `ssize_t write(int fd, const void *buf, size_t count);` */
  write: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  writeInThread: { name: "write", parameters: ["i32", "buffer", "u32"], result: "i32", nonblocking: true },
  /** `ssize_t writev(int fd, const struct iovec *iov, int iovcnt);` */
  writev: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  writevInThread: { name: "writev", parameters: ["i32", "buffer", "i32"], result: "i32", nonblocking: true },
  /** `void *mmap(void *addr, size_t length, int prot, int flags, int fd, off_t offset);` */
  mmap: { parameters: ["usize", "usize", "i32", "i32", "i32", "i64"], result: "pointer" },
  /** `int madvise(void *addr, size_t length, int advice);` */
  madvise: { parameters: ["usize", "usize", "i32"], result: "i32" },
  /** `int mprotect(void *addr, size_t length, int prot);` */
  mprotect: { parameters: ["usize", "usize", "i32"], result: "i32" },
  /** `int munmap(void *addr, size_t length);` */
  munmap: { parameters: ["pointer", "usize"], result: "i32" },
  /** `int poll(struct pollfd *fds, nfds_t nfds, int timeout);` */
  poll: { parameters: ["buffer", "u32", "i32"], result: "i32" },
  pollInThread: { name: "poll", parameters: ["buffer", "u32", "i32"], result: "i32", nonblocking: true },
  /** `int eventfd(unsigned initval, int flags);` */
  eventfd: { parameters: ["u32", "i32"], result: "i32" },
  /** `int inotify_init1(int flags);` */
  inotify_init1: { parameters: ["i32"], result: "i32" },
  /** `int inotify_add_watch(int fd, const char *pathname, uint32_t mask);` */
  inotify_add_watch: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int inotify_rm_watch(int fd, int wd);` */
  inotify_rm_watch: { parameters: ["i32", "i32"], result: "i32" },
  /** `syscall(SYS_getdents64, int fd, void *dirp, size_t count);` */
  getdents64: { name: "syscall", parameters: ["i32", "i32", "buffer", "usize"], result: "i32" },
  /** `off_t lseek(int fd, off_t offset, int whence);` */
  lseek: { parameters: ["i32", "i64", "i32"], result: "i64" },

  /** `int fsync(int fd);` */
  fsync: { parameters: ["i32"], result: "i32" },
  fsyncInThread: { name: "fsync", parameters: ["i32"], result: "i32", nonblocking: true },
  /** `int fdatasync(int fd);` */
  fdatasync: { parameters: ["i32"], result: "i32" },
  fdatasyncInThread: { name: "fdatasync", parameters: ["i32"], result: "i32", nonblocking: true },
  /** `int syncfs(int fd);` */
  syncfsInThread: { name: "syncfs", parameters: ["i32"], result: "i32", nonblocking: true },

  /** `int ftruncate(int fd, off_t length);` */
  ftruncate: { parameters: ["i32", "i64"], result: "i32" },
  /** `int truncate(const char *path, off_t length);` */
  truncate: { parameters: ["buffer", "i64"], result: "i32" },
  /** `int posix_fadvise(int fd, off_t offset, off_t len, int advice);` */
  posix_fadvise: { parameters: ["i32", "i64", "i64", "i32"], result: "i32" },
  /** `int fallocate(int fd, int mode, off_t offset, off_t len);` */
  fallocate: { parameters: ["i32", "i32", "i64", "i64"], result: "i32" },
  fallocateInThread: {
    name: "fallocate",
    parameters: ["i32", "i32", "i64", "i64"],
    result: "i32",
    nonblocking: true,
  },
  /** `ssize_t copy_file_range(int fd_in, off_t *off_in, int fd_out, off_t *off_out, size_t len, unsigned flags);` */
  copy_file_range: { parameters: ["i32", "buffer", "i32", "buffer", "usize", "u32"], result: "i32" },
  /** `int sync_file_range(int fd, off_t offset, off_t nbytes, unsigned flags);` */
  sync_file_range: { parameters: ["i32", "i64", "i64", "u32"], result: "i32" },
  /** `int memfd_create(const char *name, unsigned flags);` */
  memfd_create: { parameters: ["buffer", "u32"], result: "i32" },
  /** `int faccessat(int dirfd, const char *pathname, int mode, int flags);` */
  faccessat: { parameters: ["i32", "buffer", "i32", "i32"], result: "i32" },
  /** `int fchmod(int fd, mode_t mode);` */
  fchmod: { parameters: ["i32", "u32"], result: "i32" },
  /** `int fchmodat(int dirfd, const char *pathname, mode_t mode, int flags);` */
  fchmodat: { parameters: ["i32", "buffer", "u32", "i32"], result: "i32" },
  /** `int fchownat(int dirfd, const char *pathname, uid_t owner, gid_t group, int flags);` */
  fchownat: { parameters: ["i32", "buffer", "u32", "u32", "i32"], result: "i32" },
  /** `int futimens(int fd, const struct timespec times[2]);` */
  futimens: { parameters: ["i32", "buffer"], result: "i32" },
  /** `int utimensat(int dirfd, const char *pathname, const struct timespec times[2], int flags);` */
  utimensat: { parameters: ["i32", "buffer", "buffer", "i32"], result: "i32" },

  /** `int mkdirat(int dirfd, const char *pathname, mode_t mode);` */
  mkdirat: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `syscall(SYS_mknodat, int dirfd, const char *pathname, mode_t mode, unsigned dev);` */
  mknodat: { name: "syscall", parameters: ["i32", "i32", "buffer", "u32", "u32"], result: "i32" },
  /** `int mkfifoat(int dirfd, const char *pathname, mode_t mode);` */
  mkfifoat: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int symlinkat(const char *target, int newdirfd, const char *linkpath);` */
  symlinkat: { parameters: ["buffer", "i32", "buffer"], result: "i32" },
  /** `int link(const char *oldpath, const char *newpath);` */
  link: { parameters: ["buffer", "buffer"], result: "i32" },
  /** `int linkat(int olddirfd, const char *oldpath, int newdirfd, const char *newpath, int flags);` */
  linkat: { parameters: ["i32", "buffer", "i32", "buffer", "i32"], result: "i32" },
  /** `ssize_t readlinkat(int dirfd, const char *pathname, char *buf, size_t bufsiz);` */
  readlinkat: { parameters: ["i32", "buffer", "buffer", "usize"], result: "i32" },
  /** `int unlinkat(int dirfd, const char *pathname, int flags);` */
  unlinkat: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  /** `syscall(SYS_renameat2, int olddirfd, const char *oldpath, int newdirfd, const char *newpath, unsigned flags);` */
  renameat2: { name: "syscall", parameters: ["i32", "i32", "buffer", "i32", "buffer", "u32"], result: "i32" },

  /** `ssize_t getxattr(const char *path, const char *name, void *value, size_t size);` */
  getxattr: { parameters: ["buffer", "buffer", "buffer", "usize"], result: "i32" },
  /** `ssize_t fgetxattr(int fd, const char *name, void *value, size_t size);` */
  fgetxattr: { parameters: ["i32", "buffer", "buffer", "usize"], result: "i32" },
  /** `ssize_t listxattr(const char *path, char *list, size_t size);` */
  listxattr: { parameters: ["buffer", "buffer", "usize"], result: "i32" },
  /** `ssize_t flistxattr(int fd, char *list, size_t size);` */
  flistxattr: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int setxattr(const char *path, const char *name, const void *value, size_t size, int flags);` */
  setxattr: { parameters: ["buffer", "buffer", "buffer", "usize", "i32"], result: "i32" },
  /** `int removexattr(const char *path, const char *name);` */
  removexattr: { parameters: ["buffer", "buffer"], result: "i32" },
  /**
   * `syscall(SYS_getxattrat, int dirfd, const char *pathname, unsigned at_flags, const char *name, struct xattr_args
   * *args, size_t size);` since Linux 6.13; it needs no path through /proc and takes half the time.
   */
  getxattrat: {
    name: "syscall",
    parameters: ["i32", "i32", "buffer", "u32", "buffer", "buffer", "usize"],
    result: "i32",
  },
  /** `int mount(const char *source, const char *target, const char *type, unsigned long flags, const void *data);` */
  mount: { parameters: ["buffer", "buffer", "buffer", "u64", "buffer"], result: "i32" },

  /** `int socket(int domain, int type, int protocol);` */
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `unsigned int if_nametoindex(const char *ifname);` */
  if_nametoindex: { parameters: ["buffer"], result: "u32" },
  /** `int socketpair(int domain, int type, int protocol, int sv[2]);` */
  socketpair: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
  /** `int connect(int sockfd, const struct sockaddr *addr, socklen_t addrlen);` */
  connect: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int bind(int sockfd, const struct sockaddr *addr, socklen_t addrlen);` */
  bind: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int listen(int sockfd, int backlog);` */
  listen: { parameters: ["i32", "i32"], result: "i32" },
  /** `int accept4(int sockfd, struct sockaddr *addr, socklen_t *addrlen, int flags);` */
  accept4: { parameters: ["i32", "buffer", "buffer", "i32"], result: "i32" },
  /** `int epoll_ctl(int epfd, int op, int fd, struct epoll_event *event);` */
  epoll_ctl: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
  /** `int getsockname(int sockfd, struct sockaddr *addr, socklen_t *addrlen);` */
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  /** `int getpeername(int sockfd, struct sockaddr *addr, socklen_t *addrlen);` */
  getpeername: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  /** `int getsockopt(int sockfd, int level, int optname, void *optval, socklen_t *optlen);` */
  getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
  /** `int setsockopt(int sockfd, int level, int optname, const void *optval, socklen_t optlen);` */
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
  /** `int shutdown(int sockfd, int how);` */
  shutdown: { parameters: ["i32", "i32"], result: "i32" },
  /** `ssize_t recv(int sockfd, void *buf, size_t len, int flags);` */
  recv: { parameters: ["i32", "buffer", "u32", "i32"], result: "i32" },
  /** `ssize_t recvmsg(int sockfd, struct msghdr *msg, int flags);` */
  recvmsg: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  /** `ssize_t send(int sockfd, const void *buf, size_t len, int flags);` */
  send: { parameters: ["i32", "buffer", "u32", "i32"], result: "i32" },
  /** `ssize_t sendto(int sockfd, const void *buf, size_t len, int flags, const struct sockaddr *addr, socklen_t addrlen);` */
  sendto: { parameters: ["i32", "buffer", "u32", "i32", "buffer", "u32"], result: "i32" },
  /** `ssize_t sendmsg(int sockfd, const struct msghdr *msg, int flags);` */
  sendmsg: { parameters: ["i32", "buffer", "i32"], result: "i32" },

  /** `int posix_spawn(pid_t *pid, const char *path, const void *actions, const void *attr, char *argv[], char *envp[]);` */
  posix_spawn: { parameters: ["buffer", "buffer", "pointer", "buffer", "buffer", "buffer"], result: "i32" },
  posix_spawnInThread: {
    name: "posix_spawn",
    parameters: ["buffer", "buffer", "buffer", "buffer", "buffer", "buffer"],
    result: "i32",
    nonblocking: true,
  },
  /** `int posix_spawn_file_actions_init(posix_spawn_file_actions_t *actions);` */
  posix_spawn_file_actions_init: { parameters: ["buffer"], result: "i32" },
  /** `int posix_spawn_file_actions_adddup2(posix_spawn_file_actions_t *actions, int fd, int newfd);` */
  posix_spawn_file_actions_adddup2: { parameters: ["buffer", "i32", "i32"], result: "i32" },
  /** `int posix_spawn_file_actions_destroy(posix_spawn_file_actions_t *actions);` */
  posix_spawn_file_actions_destroy: { parameters: ["buffer"], result: "i32" },
  /** `int posix_spawnattr_init(posix_spawnattr_t *attr);` */
  posix_spawnattr_init: { parameters: ["buffer"], result: "i32" },
  /** `int posix_spawnattr_setflags(posix_spawnattr_t *attr, short flags);` */
  posix_spawnattr_setflags: { parameters: ["buffer", "i16"], result: "i32" },
  /** `int posix_spawnattr_setsigdefault(posix_spawnattr_t *attr, const sigset_t *set);` */
  posix_spawnattr_setsigdefault: { parameters: ["buffer", "buffer"], result: "i32" },
  /** `int posix_spawnattr_setsigmask(posix_spawnattr_t *attr, const sigset_t *set);` */
  posix_spawnattr_setsigmask: { parameters: ["buffer", "buffer"], result: "i32" },
  /** `int execve(const char *pathname, char *const argv[], char *const envp[]);` */
  execve: { parameters: ["buffer", "buffer", "buffer"], result: "i32" },
  /** `pid_t waitpid(pid_t pid, int *wstatus, int options);` */
  waitpid: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  /** `int waitid(idtype_t idtype, id_t id, siginfo_t *infop, int options);` */
  waitidInThread: {
    name: "waitid",
    parameters: ["i32", "u32", "buffer", "i32"],
    result: "i32",
    nonblocking: true,
  },
  /** `int kill(pid_t pid, int sig);` */
  kill: { parameters: ["i32", "i32"], result: "i32" },
  /** `pid_t setsid(void);` */
  setsid: { parameters: [], result: "i32" },
  /** `pid_t getpid(void);` */
  getpid: { parameters: [], result: "i32" },
  /** `pid_t getpgrp(void);` */
  getpgrp: { parameters: [], result: "i32" },
  /** `int prctl(int option, unsigned long arg2, ...);` */
  prctl: { parameters: ["i32", "usize"], result: "i32" },
  /** `int prctl(PR_SET_NAME, const char *name);` */
  setName: { name: "prctl", parameters: ["i32", "buffer"], result: "i32" },
  /** `sighandler_t signal(int signum, sighandler_t handler);` SIG_IGN is 1. */
  signal: { parameters: ["i32", "usize"], result: "usize" },
  /** `int getrlimit(int resource, struct rlimit *rlim);` */
  getrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  /** `uid_t geteuid(void);` */
  geteuid: { parameters: [], result: "u32" },
  /** `int setrlimit(int resource, const struct rlimit *rlim);` */
  setrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  /** `int getdtablesize(void);` */
  getdtablesize: { parameters: [], result: "i32" },
  /** `int setpriority(int which, id_t who, int value);` */
  setpriority: { parameters: ["i32", "u32", "i32"], result: "i32" },
  /** `int sched_yield(void);` */
  sched_yield: { parameters: [], result: "i32" },
  /** `int usleep(useconds_t usec);` */
  usleepInThread: { name: "usleep", parameters: ["u32"], result: "i32", nonblocking: true },

  /** `int init_module(void *module_image, unsigned long len, const char *param_values);` */
  init_module: { parameters: ["buffer", "usize", "buffer"], result: "i32" },
  /** `int umount(const char *target);` */
  umount: { parameters: ["buffer"], result: "i32" },
  /** `void sync(void);` */
  sync: { parameters: [], result: "void" },
  /** `int reboot(int op);` */
  reboot: { parameters: ["i32"], result: "i32" },
  /** `int clock_settime(clockid_t clockid, const struct timespec *tp);` */
  clock_settime: { parameters: ["i32", "buffer"], result: "i32" },
  /** `int klogctl(int type, char *bufp, int len);` */
  klogctl: { parameters: ["i32", "buffer", "i32"], result: "i32" },

  /** `int getpagesize(void);` */
  getpagesize: { parameters: [], result: "i32" },
  /** `int mallopt(int param, int value);` */
  mallopt: { parameters: ["i32", "i32"], result: "i32" },
  /** `int malloc_trim(size_t pad);` */
  malloc_trim: { parameters: ["usize"], result: "i32" },
  mallocTrimInThread: { name: "malloc_trim", parameters: ["usize"], result: "i32", nonblocking: true },
} as const;
