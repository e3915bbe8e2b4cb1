import {
  directSession,
  type Engine,
  GRACE_MS,
  type LockRecord,
  namesOf,
  O,
  type RequestContext,
} from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";

const RETRY_MS = 1000;
/** The errors while the other node is not connected or not mounted yet. */
const NOT_YET: readonly number[] = [Errno.ENOTCONN, Errno.ENOENT, Errno.EIO];

/**
 * Releases a lock on another node's file whose mount has ended while this node was down, as at a reboot. The other node would
 * keep it for the whole grace period. That also ends the lock if this fails, so it never throws.
 */
export async function releaseAbandoned(
  engine: Engine,
  lock: LockRecord,
  call: RequestContext,
): Promise<void> {
  const untilMs = performance.now() + GRACE_MS;
  while (!call.signal.aborted && performance.now() < untilMs) {
    try {
      return await unlock(engine, lock, call);
    } catch (thrown) {
      if (!NOT_YET.includes(errnoOf(thrown))) return;
    }
    await pause(RETRY_MS, call.signal);
  }
}

async function unlock(engine: Engine, lock: LockRecord, call: RequestContext): Promise<void> {
  await using session = directSession(engine, call.user);
  const { server } = session;
  let node = await server.attach("", call);
  server.hold!(node);
  for (const name of namesOf(lock.path!)) {
    node = await server.walk(node, name, call);
    server.hold!(node);
  }
  const handle = await server.open!(node, O.RDONLY, call);
  const { start, length, procId, clientId } = lock;
  await server.locks!(node, handle)!.lock({ type: "unlock", start, length, procId, clientId }, call);
}
