import { AF_UNIX, c, errno, failure, OPEN, SOCK_STREAM } from "../../../os/libc/mod.ts";

/** Two connected unix sockets. They block, and are closed on exec. */
export function socketPair(type: number = SOCK_STREAM): [number, number] {
  const fds = new Int32Array(2);
  if (c.socketpair(AF_UNIX, type | OPEN.CLOEXEC, 0, fds) < 0) throw failure(errno(), "Make a socket pair");
  return [fds[0], fds[1]];
}

/** The result of a call that gives -1 for a failure. */
export function checked(result: number, tried: string): number {
  if (result < 0) throw failure(errno(), tried);
  return result;
}
