/** Numbers of system calls, from <asm/unistd.h>. syscalls_test.ts compares them with the headers of both architectures. */

export type Architecture = typeof Deno.build.arch;

/** The calls that a server may make with any arguments, as `name:x86_64:aarch64`. */
export const HARMLESS: readonly string[] = [
  // Descriptors that the process has.
  `read:0:63 write:1:64 close:3:57 fstat:5:80 lseek:8:62 pread64:17:67 pwrite64:18:68 readv:19:65
  writev:20:66 preadv:295:69 pwritev:296:70 preadv2:327:286 pwritev2:328:287 dup:32:23 dup2:33:-
  dup3:292:24 close_range:436:436 sendfile:40:71 splice:275:76 tee:276:77 copy_file_range:326:285
  flock:73:32 fsync:74:82 fdatasync:75:83 syncfs:306:267 sync_file_range:277:84 ftruncate:77:46
  fallocate:285:47 fadvise64:221:223 readahead:187:213 getdents:78:- getdents64:217:61 fstatfs:138:44
  fchdir:81:50 fgetxattr:193:10 flistxattr:196:13 pipe:22:- pipe2:293:59 memfd_create:319:279
  inotify_init:253:- inotify_init1:294:26 inotify_rm_watch:255:28`,
  // Paths, where Landlock decides.
  `execve:59:221 execveat:322:281 mkdir:83:- mkdirat:258:34 rmdir:84:- rename:82:- renameat:264:38
  renameat2:316:276 link:86:- linkat:265:37 unlink:87:- unlinkat:263:35 symlink:88:- symlinkat:266:36
  mknod:133:- mknodat:259:33 creat:85:-`,
  // Paths, where Landlock does not decide. No program starts without them.
  `stat:4:- lstat:6:- newfstatat:262:79 statx:332:291 statfs:137:43 access:21:- faccessat:269:48
  faccessat2:439:439 readlink:89:- readlinkat:267:78 getcwd:79:17 chdir:80:49 umask:95:166`,
  // Sockets that the process has.
  `accept:43:202 accept4:288:242 recvmmsg:299:243 shutdown:48:210 getsockopt:55:209`,
  // Waiting, and time.
  `poll:7:- ppoll:271:73 select:23:- pselect6:270:72 epoll_create:213:- epoll_create1:291:20
  epoll_ctl:233:21 epoll_wait:232:- epoll_pwait:281:22 epoll_pwait2:441:441 eventfd:284:- eventfd2:290:19
  futex:202:98 futex_waitv:449:449 pause:34:- nanosleep:35:101 clock_nanosleep:230:115
  clock_gettime:228:113 clock_getres:229:114 gettimeofday:96:169 time:201:- times:100:153 alarm:37:-
  getitimer:36:102 setitimer:38:103 timer_create:222:107 timer_settime:223:110 timer_gettime:224:108
  timer_getoverrun:225:109 timer_delete:226:111 timerfd_create:283:85 timerfd_settime:286:86
  timerfd_gettime:287:87 restart_syscall:219:128 wait4:61:260 waitid:247:95`,
  // Its own memory.
  `brk:12:214 mmap:9:222 mprotect:10:226 munmap:11:215 mremap:25:216 msync:26:227 madvise:28:233
  mlock:149:228 mlock2:325:284 munlock:150:229 membarrier:324:283 pkey_alloc:330:289 pkey_free:331:290
  pkey_mprotect:329:288 get_mempolicy:239:236`,
  // Its own threads and signals.
  `exit:60:93 exit_group:231:94 arch_prctl:158:- set_tid_address:218:96 set_robust_list:273:99 rseq:334:293
  sched_yield:24:124 rt_sigaction:13:134 rt_sigprocmask:14:135 rt_sigreturn:15:139 rt_sigpending:127:136
  rt_sigtimedwait:128:137 rt_sigsuspend:130:133 sigaltstack:131:132 signalfd:282:- signalfd4:289:74
  getrlimit:97:163 setrlimit:160:164 landlock_create_ruleset:444:444 landlock_add_rule:445:445
  landlock_restrict_self:446:446`,
  // Identity, as far as its capabilities go.
  `setuid:105:146 setgid:106:144 setreuid:113:145 setregid:114:143 setresuid:117:147 setresgid:119:149
  setfsuid:122:151 setfsgid:123:152 setgroups:116:159 getuid:102:174 geteuid:107:175 getgid:104:176
  getegid:108:177 getresuid:118:148 getresgid:120:150 getgroups:115:158 capget:125:90 capset:126:91`,
  // Facts about itself and the machine.
  `getpid:39:172 gettid:186:178 getppid:110:173 getpgrp:111:- getpgid:121:155 getsid:124:156
  getpriority:140:141 getrusage:98:165 getcpu:309:168 sched_getaffinity:204:123 sched_getparam:143:121
  sched_getscheduler:145:120 sched_getattr:315:275 sched_get_priority_min:147:126
  sched_get_priority_max:146:125 uname:63:160 sysinfo:99:179 getrandom:318:278`,
].join(" ").split(/\s+/);

/** The calls that the launcher makes or that a rule names, as `[x86_64, aarch64]`. */
export const NAMED = {
  read: [0, 63],
  execve: [59, 221],
  exit_group: [231, 94],
  close: [3, 57],
  close_range: [436, 436],
  chdir: [80, 49],
  faccessat: [269, 48],
  write: [1, 64],
  dup3: [292, 24],
  setsid: [112, 157],
  setpgid: [109, 154],
  mkdirat: [258, 34],
  unshare: [272, 97],
  mount: [165, 40],
  add_key: [248, 217],
  request_key: [249, 218],
  keyctl: [250, 219],
  bpf: [321, 280],
  perf_event_open: [298, 241],
  userfaultfd: [323, 282],
  io_uring_setup: [425, 425],
  syslog: [103, 116],
  open: [2, undefined],
  openat: [257, 56],
  openat2: [437, 437],
  truncate: [76, 45],
  fcntl: [72, 25],
  ioctl: [16, 29],
  prctl: [157, 167],
  prlimit64: [302, 261],
  setpriority: [141, 140],
  sched_setaffinity: [203, 122],
  rt_sigaction: [13, 134],
  rt_sigprocmask: [14, 135],
  capset: [126, 91],
  seccomp: [317, 277],
  memfd_create: [319, 279],
  pidfd_open: [434, 434],
  pidfd_getfd: [438, 438],
  clone: [56, 220],
  clone3: [435, 435],
  kill: [62, 129],
  tkill: [200, 130],
  tgkill: [234, 131],
  rt_sigqueueinfo: [129, 138],
  rt_tgsigqueueinfo: [297, 240],
  socket: [41, 198],
  socketpair: [53, 199],
  connect: [42, 203],
  bind: [49, 200],
  listen: [50, 201],
  setsockopt: [54, 208],
  getsockname: [51, 204],
  getpeername: [52, 205],
  recvfrom: [45, 207],
  recvmsg: [47, 212],
  sendto: [44, 206],
  sendmsg: [46, 211],
  sendmmsg: [307, 269],
  chmod: [90, undefined],
  fchmod: [91, 52],
  umask: [95, 166],
  fchmodat: [268, 53],
  chown: [92, undefined],
  lchown: [94, undefined],
  fchown: [93, 55],
  fchownat: [260, 54],
  utimensat: [280, 88],
  setxattr: [188, 5],
  lsetxattr: [189, 6],
  fsetxattr: [190, 7],
  removexattr: [197, 14],
  lremovexattr: [198, 15],
  fremovexattr: [199, 16],
  getxattr: [191, 8],
  lgetxattr: [192, 9],
  listxattr: [194, 11],
  llistxattr: [195, 12],
  inotify_add_watch: [254, 27],
  landlock_create_ruleset: [444, 444],
  landlock_add_rule: [445, 445],
  landlock_restrict_self: [446, 446],
} as const;

export type SyscallName = keyof typeof NAMED;

/** The last call that the tables were written for: set_mempolicy_home_node, of Linux 5.17. */
export const LAST_KNOWN = 450;
export const GETXATTRAT = 464;

/** Undefined where the architecture lacks the call. */
export function numberOf(
  call: SyscallName,
  architecture: Architecture = Deno.build.arch,
): number | undefined {
  return NAMED[call][architecture === "x86_64" ? 0 : 1];
}

export function harmlessNumbers(architecture: Architecture): number[] {
  return HARMLESS.map((row) => Number(row.split(":")[architecture === "x86_64" ? 1 : 2]))
    .filter(Number.isInteger);
}
