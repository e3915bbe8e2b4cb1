/**
 * 9pfuse keeps the fid of a name for a second, and 9P2000 has no error that makes the kernel look the name up again. When an
 * editor renames a new file over an old one, readers would get ENOENT for a name that always existed. So the server looks again.
 */
import { recover } from "../../../lib/async/later.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { type Fid, isDirectory } from "../fid.ts";
import type { Later } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";
import { is9pfuse } from "./split_writes.ts";

/** The new file may be replaced too. */
const ATTEMPTS_MAX = 5;

/** Runs `act`. If the fid's file has gone, runs `again` with the file that now has its path. Use it only for reading. */
export function orReplacement<T>(
  fid: Fid,
  request: Request,
  act: () => Later<T>,
  again: (node: unknown) => Later<T>,
): Later<T> {
  const { session } = request;
  if (!is9pfuse(session) || fid.isOpen || isDirectory(session.server.qid(fid.node))) return act();
  return recover(act, async (thrown) => {
    for (let attempts = 0; attempts < ATTEMPTS_MAX && errnoOf(thrown) === Errno.ESTALE; attempts++) {
      try {
        const node = await walkAgain(session, fid, fid.node, request);
        if (session.server.qid(node).type !== session.server.qid(fid.node).type) break;
        return await again(node);
      } catch (next) {
        thrown = next;
      }
    }
    throw thrown;
  });
}

async function walkAgain(session: Session, fid: Fid, node: unknown, request: Request): Promise<unknown> {
  const { server } = session;
  const parent = server.parent(node);
  if (node === fid.root || parent === node) return node;
  return await server.walk(await walkAgain(session, fid, parent, request), server.name(node), request);
}
