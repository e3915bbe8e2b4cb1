export const { symbols: c } = Deno.dlopen("libc.so.6", {
  /** `int posix_spawn(pid_t *pid, const char *path, const void *actions, const void *attr, char *argv[], char *envp[]);` */
  posix_spawn: { parameters: ["buffer", "buffer", "pointer", "buffer", "buffer", "buffer"], result: "i32" },
  posix_spawnattr_init: { parameters: ["buffer"], result: "i32" },
  posix_spawnattr_setflags: { parameters: ["buffer", "i16"], result: "i32" },
  posix_spawnattr_setsigdefault: { parameters: ["buffer", "buffer"], result: "i32" },
  posix_spawnattr_setsigmask: { parameters: ["buffer", "buffer"], result: "i32" },
  /** `sighandler_t signal(int signum, sighandler_t handler);` */
  signal: { parameters: ["i32", "usize"], result: "usize" },
  getrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  setrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  /** `pid_t waitpid(pid_t pid, int *wstatus, int options);` */
  waitpid: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  /** `int waitid(idtype_t idtype, id_t id, siginfo_t *infop, int options);` */
  waitid: { parameters: ["i32", "u32", "buffer", "i32"], result: "i32", nonblocking: true },
  kill: { parameters: ["i32", "i32"], result: "i32" },
  setsid: { parameters: [], result: "i32" },
  getpgrp: { parameters: [], result: "i32" },
  /** `int prctl(int option, unsigned long arg2, …);` */
  prctl: { parameters: ["i32", "usize"], result: "i32" },
  setName: { name: "prctl", parameters: ["i32", "buffer"], result: "i32" },
  /** `int socketpair(int domain, int type, int protocol, int sv[2]);` */
  socketpair: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
  fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
});

/** The same on x86_64 and aarch64. */
export const SIGNALS = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGQUIT: 3,
  SIGKILL: 9,
  SIGTERM: 15,
  SIGCHLD: 17,
  SIGCONT: 18,
  SIGWINCH: 28,
} as const;
export const [SIG_DFL, SIG_IGN] = [0n, 1n];

const [F_SETFD, FD_CLOEXEC] = [2, 1];
const PR_SET_CHILD_SUBREAPER = 36;

export function closeOnExec(fd: number): void {
  c.fcntl(fd, F_SETFD, FD_CLOEXEC);
}

/** A descendant whose parent ends becomes a child of this process from now on, and not of init. */
export function adoptOrphans(): void {
  c.prctl(PR_SET_CHILD_SUBREAPER, 1n);
}
