/** The functions of libc that FUSE needs. Linux, LP64. Sizes are 32 bits here: no call moves 2 GiB, and they cost no BigInt. */
import { NineError } from "../../../9p/mod.ts";

const WRITE = { parameters: ["i32", "buffer", "u32"], result: "i32" } as const;
const POLL = { parameters: ["buffer", "u32", "i32"], result: "i32" } as const;

export const { symbols: c } = Deno.dlopen("libc.so.6", {
  /** `int *__errno_location(void);` */
  __errno_location: { parameters: [], result: "pointer" },
  /** `char *strerror(int errnum);` */
  strerror: { parameters: ["i32"], result: "pointer" },
  /** `int getpagesize(void);` */
  getpagesize: { parameters: [], result: "i32" },
  /** `int open(const char *path, int flags);` */
  open: { parameters: ["buffer", "i32"], result: "i32" },
  /** `int close(int fd);` */
  close: { parameters: ["i32"], result: "i32" },
  /** `int fcntl(int fd, int cmd, int arg);` */
  fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `ssize_t read(int fd, void *buf, size_t count);` */
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `ssize_t write(int fd, const void *buf, size_t count);` */
  write: WRITE,
  writeInThread: { ...WRITE, name: "write", nonblocking: true },
  /** `ssize_t writev(int fd, const struct iovec *iov, int iovcnt);` */
  writev: WRITE,
  writevInThread: { ...WRITE, name: "writev", nonblocking: true },
  /** `int poll(struct pollfd *fds, nfds_t nfds, int timeout);` */
  poll: POLL,
  pollInThread: { ...POLL, name: "poll", nonblocking: true },
  /** `int socket(int domain, int type, int protocol);` */
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  /** `int connect(int sockfd, const struct sockaddr *addr, socklen_t addrlen);` */
  connect: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  /** `int setsockopt(int sockfd, int level, int name, const void *value, socklen_t len);` */
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
  /** `ssize_t send(int sockfd, const void *buf, size_t len, int flags);` */
  send: { parameters: ["i32", "buffer", "u32", "i32"], result: "i32" },
  /** `int shutdown(int sockfd, int how);` */
  shutdown: { parameters: ["i32", "i32"], result: "i32" },
  /** `int socketpair(int domain, int type, int protocol, int sv[2]);` */
  socketpair: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
  /** `ssize_t recvmsg(int sockfd, struct msghdr *msg, int flags);` */
  recvmsg: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  /** `ssize_t getxattr(const char *path, const char *name, void *value, size_t size);` */
  getxattr: { parameters: ["buffer", "buffer", "buffer", "u32"], result: "i32" },
  /** `int mount(const char *source, const char *target, const char *type, unsigned long flags, const void *data);` */
  mount: { parameters: ["buffer", "buffer", "buffer", "u64", "buffer"], result: "i32" },
});

// errno belongs to the thread, and an isolate stays on its thread.
const cell = new Int32Array(Deno.UnsafePointerView.getArrayBuffer(c.__errno_location()!, 4));

export function errno(): number {
  return cell[0];
}

/** The error of the call that has just failed. */
export function failure(what: string): NineError {
  const code = errno();
  return new NineError(code, `${what}: ${Deno.UnsafePointerView.getCString(c.strerror(code)!)}`);
}
