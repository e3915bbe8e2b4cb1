import { c, errno, failure, OPEN, POLLIN } from "../../os/libc/mod.ts";

const waiting = new Map<number, (events: number) => void>();
/** An eventfd that interrupts the poll when `waiting` has changed. */
let bell = -1;
let isPolling = false;

/**
 * Resolves with the events of poll(2) when the descriptor can be read or has hung up. It must stay open until then, and has one
 * waiter. One thread waits for all descriptors, since Deno has only a few dozen for blocking calls.
 */
export function readable(fd: number): Promise<number> {
  if (bell < 0) bell = c.eventfd(0, OPEN.CLOEXEC | OPEN.NONBLOCK);
  if (bell < 0) throw failure(errno(), "Make an eventfd");
  const { promise, resolve } = Promise.withResolvers<number>();
  waiting.set(fd, resolve);
  if (isPolling) c.write(bell, BigUint64Array.of(1n), 8);
  else pollAll(bell);
  return promise;
}

async function pollAll(bell: number): Promise<void> {
  isPolling = true;
  while (waiting.size > 0) {
    const fds = [bell, ...waiting.keys()];
    // struct pollfd: the descriptor, then events and revents of 16 bits each.
    const polled = Int32Array.from(fds.flatMap((fd) => [fd, POLLIN]));
    await c.pollInThread(polled, fds.length, -1);
    c.read(bell, new BigUint64Array(1), 8);
    for (let i = 1; i < fds.length; i++) {
      const events = polled[2 * i + 1] >>> 16;
      if (events === 0) continue;
      waiting.get(fds[i])!(events);
      waiting.delete(fds[i]);
    }
  }
  isPolling = false;
}
