/**
 * 9pfuse keeps the fid of a name for a second, and the kernel looks the name up again at most once. When an
 * editor keeps renaming new files over an old one, readers would get an error for a name that always existed. So the server looks again.
 */
import { recover } from "../../../lib/async/later.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { type Fid, isDirectory } from "../fid.ts";
import { type Attr, type Later, then } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";
import { is9pfuse } from "./split_writes.ts";
import { looksStored } from "../../looks_computed.ts";
import { CachedLengths } from "./cached_lengths.ts";

/** The new file may be replaced too. */
const ATTEMPTS_MAX = 5;

const lengths = new WeakMap<Session, CachedLengths>();

function lengthsOf(session: Session): CachedLengths {
  return lengths.getOrInsertComputed(session, () => new CachedLengths());
}

function mayBeReplaced(fid: Fid, { session }: Request): boolean {
  return is9pfuse(session) && !fid.isOpen && !isDirectory(session.server.qid(fid.node));
}

/** Opens the fid's file for reading, or else the file that has its path now. */
export function openOrReplacement<T>(
  fid: Fid,
  request: Request,
  open: () => Later<T>,
  openOther: (node: unknown) => Later<T>,
): Later<T> {
  if (!mayBeReplaced(fid, request)) return open();
  const { session } = request;
  const file = session.server.qid(fid.node).path;
  request.needsSameFile = true;
  const openIfCurrent = () => then(checkNotReplaced(fid, request), open);
  return orReplacement(fid, request, openIfCurrent, async (node) => {
    const { size } = await session.server.getattr(node, undefined, request);
    await lengthsOf(session).replace(file, size);
    return await openOther(node);
  });
}

/** The attributes of the fid's file, or of the file that an open would give instead. */
export function statOrReplacement(fid: Fid, request: Request, stat: () => Later<Attr>): Later<Attr> {
  if (!mayBeReplaced(fid, request)) return stat();
  const { session } = request;
  const cached = lengthsOf(session);
  const file = session.server.qid(fid.node).path;
  const statOther = (node: unknown) => session.server.getattr(node, undefined, request);
  const first = cached.isReplaced(file)
    ? () => walkAgain(session, fid, fid.node, request).then(statOther)
    : stat;
  return then(orReplacement(fid, request, first, statOther), (attr) => {
    cached.sent(file, attr.size);
    return attr;
  });
}

/** Runs `act`. If the fid's file has gone, runs `again` with the file that now has its path. Use it only for reading. */
function orReplacement<T>(
  fid: Fid,
  request: Request,
  act: () => Later<T>,
  again: (node: unknown) => Later<T>,
): Later<T> {
  const { session } = request;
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

/**
 * Throws if 9pfuse is about to open a stored file that has lost its name. Nobody would ever see the bytes written to it,
 * and `mv` would copy the old file and then remove the new one.
 */
export function checkNotReplaced({ node, root }: Fid, request: Request): Later<void> {
  const { server } = request.session;
  if (!is9pfuse(request.session) || node === root || !looksStored(server.qid(node))) return;
  // The walk may be answered from a cache, and an append would then go to the old file's length in the new file.
  request.needsSameFile = true;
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
