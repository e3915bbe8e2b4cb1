/**
 * 9pfuse keeps the fid of a name for a second, and 9P2000 has no error that makes the kernel look the name up again. When an
 * editor renames a new file over an old one, readers would get ENOENT for a name that always existed. So the server looks again.
 */
import { recover } from "../../../lib/async/later.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { type Fid, isDirectory } from "../fid.ts";
import { type Later, then } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";
import { is9pfuse } from "./split_writes.ts";
import { looksStored } from "../../looks_computed.ts";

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

/** Throws if 9pfuse is about to write to a stored file that has lost its name, since nobody would ever see those bytes. */
export function checkNotReplaced({ node, root }: Fid, request: Request): Later<void> {
  const { server } = request.session;
  if (!is9pfuse(request.session) || node === root || !looksStored(server.qid(node))) return;
  return then(server.walk(server.parent(node), server.name(node), request), (found) => {
    if (server.qid(found).path === server.qid(node).path) return;
    throw new NineError("ESTALE", "Another client has just replaced the file: try again in a second");
  });
}

async function walkAgain(session: Session, fid: Fid, node: unknown, request: Request): Promise<unknown> {
  const { server } = session;
  const parent = server.parent(node);
  if (node === fid.root || parent === node) return node;
  return await server.walk(await walkAgain(session, fid, parent, request), server.name(node), request);
}
