/**
 * Handlers for the requests that all three dialects of 9P share.
 *
 * A typical handler looks up the request's fid, calls the `FileServer`, and replies. Handlers use `then`
 * instead of `await`, so that a server that answers at once costs no promise.
 */
import { O, type Qid, Qt } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import {
  codecOf,
  IOHDRSZ,
  LEASES_VERSION,
  NOFID,
  NOTAG,
  PAGED_VERSION,
  REASONS_TAG,
} from "../../wire/codec.ts";
import { type Dialect, DIALECTS } from "../../wire/field.ts";
import { type Message, MESSAGES } from "../../wire/messages.ts";
import { readDirectory } from "./classic_directory.ts";
import { MSIZE_MIN } from "../engine.ts";
import { type Fid, isDirectory } from "../fid.ts";
import { type MaybePromise, then } from "../file_server.ts";
import { Forwarding } from "../forwarding.ts";
import type { Handlers, Session, SessionRequest } from "../session.ts";
import { checkName } from "./names.ts";
import { checkWhole } from "./split_writes.ts";
import { attempt } from "../../../lib/async/maybe_promise.ts";
import { checkNotCopied } from "./copied_files.ts";
import { follow, isLink, noteLink } from "./links.ts";
import { noteFailedRemoval, noteRemoval } from "./special_files.ts";
import { NinePFuse } from "./ninepfuse/mod.ts";
import { readLate } from "./read_late.ts";

/** Limits one reply of a listing, since building millions of entries would delay all clients. */
export const LISTED_BYTES_MAX = 256 * 1024;

/** A read of a stream may block for long, so it must not hold megabytes. */
const STREAM_BYTES_MAX = 64 * 1024;
/** The higher limit after a read that reached `STREAM_BYTES_MAX`, when more data is likely to be ready. */
const FLOWING_BYTES_MAX = 256 * 1024;
/**
 * Reads within these sizes may be lent, that is, sent from the server's memory without a copy. Shorter ones
 * are faster to copy, and the kernel does not take longer ones in one write.
 */
const LENT_BYTES_MIN = 32 * 1024;
const LENT_BYTES_MAX = 256 * 1024;
/** Limit for the bytes of asynchronous writes in all servers. A session with none may always add one. */
const WRITING_BYTES_MAX = 128 * 1024 * 1024;

export const common: Handlers<
  | "Tversion"
  | "Tauth"
  | "Tattach"
  | "Tflush"
  | "Twalk"
  | "Tread"
  | "Twrite"
  | "Tclunk"
  | "Tremove"
> = {
  Tversion(session, { msize, version }, request) {
    if (msize < MSIZE_MIN) {
      throw new NineError("EINVAL", `msize ${msize}: the smallest that a message fits into is ${MSIZE_MIN}`);
    }
    session.reset();
    session.isPlan9 = undefined;
    session.msize = Math.min(msize, session.engine.msizeMax);
    session.dialect = dialectFor(version);
    if (version === LEASES_VERSION) session.leases = session.listener.serveLeases?.(session);
    const isExtended = version === PAGED_VERSION && session.outlet.pages ||
      version === LEASES_VERSION && session.leases;
    const agreed = isExtended ? version : session.dialect;
    session.codec = codecOf(agreed ?? "9P2000");
    request.reply("Rversion", { msize: session.msize, version: agreed ?? "unknown" });
  },

  // ENOENT: diod's clients take no other errno for "none is needed".
  Tauth() {
    throw new NineError(
      "ENOENT",
      "No authentication is needed here: attach with afid NOFID (~0)",
    );
  },

  Tattach(session, { fid, afid, uname, aname, nUname }, request) {
    session.noteClient(fid, aname, NinePFuse.recognize(session, uname, aname));
    session.checkFree(fid);
    if (afid !== NOFID) {
      throw new NineError(
        "EBADF",
        `afid ${afid} is not validated: no authentication is needed here, send NOFID (~0)`,
      );
    }
    const user = request.user = session.listener.identify(uname, nUname);
    return then(session.server.attach(aname, request), (root) => {
      session.bind(fid, root, root, user, request);
      request.reply("Rattach", { qid: session.server.qid(root) });
    });
  },

  Tflush(session, { oldtag }, request) {
    if (oldtag === NOTAG) session.takesFarewell = true;
    if (oldtag === REASONS_TAG && session.fids.size === 0) {
      session.takesReasons = true;
    }
    const old = oldtag === request.tag ? undefined : session.waiting(oldtag);
    if (!old) return request.reply("Rflush", {});
    // Whatever becomes of the old request, its reply (if any) leaves first.
    return new Promise<void>((done) => {
      old.onDone(() => {
        request.reply("Rflush", {});
        done();
      });
      session.flush(old);
    });
  },

  Twalk: walk,

  Tread(session, { fid: number, offset, count }, request) {
    const fid = session.fid(number, request);
    const wanted = Math.min(count, session.msize - IOHDRSZ);
    if (fid.use.kind === "xattr-read") {
      const data = fid.use.value.subarray(Math.min(offset, fid.use.value.byteLength)).subarray(0, wanted);
      request.moved(data.byteLength);
      return request.reply("Rread", { data });
    }
    if (fid.use.kind === "bulk") {
      const read = fid.use.stream.read(wanted).then((data) => request.reply("Rread", { data }));
      return session.during(fid, request, read);
    }
    fid.asFile().opened("read");
    const qid = session.server.qid(fid.node);
    if (isDirectory(qid)) {
      if (session.dialect === "9P2000.L") {
        throw new NineError("EISDIR", "Tread of a directory: 9P2000.L lists directories by Treaddir");
      }
      const room = Math.min(wanted, LISTED_BYTES_MAX);
      return session.during(
        fid,
        request,
        readDirectory(session, fid, { offset, end: offset + count, room }, request),
      );
    }
    if (!session.server.read) throw new NineError("EOPNOTSUPP", "The file server cannot read files");
    const { outlet, engine: { turn } } = session;
    const room = isStream(qid)
      ? Math.min(wanted, fid.lastReadBytes < STREAM_BYTES_MAX ? STREAM_BYTES_MAX : FLOWING_BYTES_MAX)
      : outlet.room(turn.room(Math.min(wanted, fid.account.readBytesMax)));
    const { out } = outlet;
    const start = out.begin(MESSAGES.Rread.type, request.tag);
    try {
      if (room >= LENT_BYTES_MIN && room <= LENT_BYTES_MAX && outlet.canLend && !isStream(qid)) {
        const lent = lendFile(session, fid, offset, room, request);
        if (lent) {
          out.u32(lent.bytes);
          out.endLent(start, lent);
          outlet.roomUsed(lent.bytes);
          turn.copied(lent.bytes);
          request.moved(lent.bytes);
          return;
        }
      }
      // The server reads straight into the reply, whose count is filled in afterwards.
      out.u32(0);
      const into = out.reserve(room);
      if (room >= LENT_BYTES_MIN) request.forwarding = new Forwarding(into);
      const result = readFile(session, fid, offset, into, request);
      if (typeof result === "number") {
        out.patch32(start + 7, result);
        out.commit(result);
        outlet.roomUsed(result);
        turn.copied(result);
        fid.lastReadBytes = result;
        request.moved(result);
        return out.end(start);
      }
      // The server has to wait, and other replies need the buffer meanwhile.
      out.cancel(start);
      const held = outlet.holdRoom();
      const read = result.finally(() => session.engine.budget.give(held));
      const replied = read.then((data) => replyLater(session, fid, data, request));
      return session.during(fid, request, request.forwarding?.until(replied) ?? replied);
    } catch (thrown) {
      out.cancel(start);
      outlet.roomUsed(0);
      throw thrown;
    }
  },

  Twrite(session, { fid: number, offset, data }, request) {
    const fid = session.fid(number, request);
    // The bytes of a bulk stream are counted when they are written to their files.
    if (fid.use.kind === "bulk") {
      const written = fid.use.stream.write(data, request).then((count) => request.reply("Rwrite", { count }));
      return session.during(fid, request, written);
    }
    request.moved(data.byteLength);
    if (fid.use.kind === "xattr-write") return writeXattr(fid.use, offset, data, request);
    const written = writeFile(session, fid, offset, data, request);
    const answered = then(written, (count) => {
      const noted = fid.use.kind === "open"
        ? session.engine.grace?.noteWrite(
          fid.use.file,
          () => session.server.getattr(fid.node, fid.handle, request),
        )
        : undefined;
      return then(noted, () => request.reply("Rwrite", { count }));
    });
    return session.during(fid, request, answered);
  },

  Tclunk(session, { fid: number }, request) {
    const fid = session.fid(number, request);
    return then(session.release(number, fid, request), () => request.reply("Rclunk", {}));
  },

  Tremove(session, { fid: number }, request) {
    const fid = session.fid(number, request);
    const remove = () => {
      fid.asFile();
      if (fid.node === fid.root) throw new NineError("EBUSY", "The root of the tree cannot be removed");
      if (!session.server.remove) throw new NineError("EROFS", "The file server cannot remove files");
      checkNotCopied(session, fid);
      const allowed = session.ninePFuse?.checkRemoval(fid, request);
      if (session.dialect === "9P2000") noteRemoval(session, fid.named);
      return then(allowed, () => session.server.remove!(fid.named, request));
    };
    const removed = attempt(remove, () => undefined, (thrown) => {
      if (session.dialect === "9P2000") noteFailedRemoval(session, fid.node, thrown);
      return { thrown };
    });
    // A clunk that comes meanwhile waits for the removal.
    fid.pending.add(request);
    // The fid is clunked whether the removal works or not (rule R33).
    return then(removed, (failure) => {
      fid.pending.delete(request);
      // A removal that a flush has cancelled gets no reply, so its client still has the fid.
      if (failure && request.flushed && !(failure.thrown instanceof NineError)) throw failure.thrown;
      if (fid.use.kind === "open") fid.use.removeOnClose = false;
      return then(session.release(number, fid, request), () => {
        if (failure) throw failure.thrown;
        request.reply("Rremove", {});
      });
    });
  },
};

/** The longest known prefix of dotted parts: `9P2000.L.Google.7` is 9P2000.L, `9P2000.x` is 9P2000 (rules R02, R48). */
function dialectFor(version: string): Dialect | undefined {
  const [base, extension] = version.split(".");
  return DIALECTS.find((dialect) => extension !== undefined && dialect === `${base}.${extension}`) ??
    DIALECTS.find((dialect) => dialect === base);
}

/** Handles Twalk: looks up the names in turn, and binds `newfid` only if all of them exist. */
function walk(
  session: Session,
  { fid: number, newfid, wname }: Message<"Twalk">,
  request: SessionRequest,
): MaybePromise<void> {
  const fid = session.fid(number, request).asFile();
  request.names = wname;
  const { server } = session;
  if (newfid !== number) session.checkFree(newfid);
  // The manual forbids walking an open fid; Linux does it since 5.10 (rule R16).
  else if (fid.isOpen) {
    throw new NineError("EBADF", "An open fid cannot be walked to itself: give another newfid");
  }

  if (newfid !== number) session.unboundFid = newfid;
  const wqid: Qid[] = [];
  const finish = (node: unknown, link: unknown): void => {
    if (newfid !== number) {
      const walked = session.bind(newfid, node, fid.root, fid.user, request);
      noteLink(session, walked, link);
      session.ninePFuse?.walked(walked, wname.length === 0 ? fid : undefined);
    } else if (node !== fid.node) noteLink(session, session.rebind(number, fid, node, request), link);
    request.reply("Rwalk", { wqid });
  };
  const finishAtLink = (link: unknown): Promise<void> => {
    server.hold?.(link);
    wqid.pop();
    return follow(link, fid.root, request).then(({ node }) => {
      wqid.push(server.qid(node ?? link));
      finish(node ?? link, node === undefined ? undefined : link);
    }, stop).finally(() => server.drop?.(link));
  };
  // Only the first element failing is an error (rule R13).
  const stop = (thrown: unknown): void => {
    if (wqid.length === 0) throw thrown;
    request.reply("Rwalk", { wqid });
  };
  const step = (from: unknown): MaybePromise<void> => {
    let node = from;
    while (wqid.length < wname.length) {
      let next: MaybePromise<unknown>;
      try {
        next = child(session, fid, node, wname[wqid.length], request);
      } catch (thrown) {
        return stop(thrown);
      }
      if (next instanceof Promise) {
        return next.then((found) => {
          wqid.push(server.qid(found));
          return step(found);
        }, stop);
      }
      wqid.push(server.qid(next));
      node = next;
    }
    if (wname.length === 0) return finish(node, fid.link);
    return isLink(session, node) ? finishAtLink(node) : finish(node, undefined);
  };
  return session.during(fid, request, step(fid.node));
}

/** One step of a walk. `..` never leads above the root that the client attached to. */
function child(
  session: Session,
  fid: Fid,
  dir: unknown,
  name: string,
  request: SessionRequest,
): MaybePromise<unknown> {
  checkName(name);
  if (!(session.server.qid(dir).type & Qt.DIR)) {
    throw new NineError(
      "ENOTDIR",
      `${JSON.stringify(name)} was looked for in a file that is not a directory`,
    );
  }
  if (name === "..") return dir === fid.root ? dir : session.server.parent(dir);
  if (name === ".") throw new NineError("ENOENT", "A walk to '.', which 9P does not allow: leave it out");
  return session.server.walk(dir, name, request);
}

/** Replies to an asynchronous read, whose data is in the file server's own array. */
function replyLater(session: Session, fid: Fid, data: Uint8Array, request: SessionRequest): void {
  if (request.dropped) return;
  const room = session.outlet.room(data.byteLength);
  // Where the budget is short, a stored file can be read on after fewer bytes, but a stream cannot.
  if (room < data.byteLength && isStream(session.server.qid(fid.node))) {
    session.outlet.roomUsed(0);
    throw new NineError(
      "ENOBUFS",
      `No room for ${data.byteLength} bytes that were read: too many replies wait`,
    );
  }
  const sent = data.subarray(0, room);
  request.moved(sent.byteLength);
  fid.lastReadBytes = sent.byteLength;
  const { out } = session.outlet;
  const page = out.wantsPage(sent.byteLength) ? request.forwarding?.pageOf(data) : undefined;
  if (!page) return request.reply("Rread", { data: sent });
  const start = out.begin(MESSAGES.Rread.type, request.tag);
  out.u32(sent.byteLength);
  out.endInPage(start, page, sent);
  request.dropped = true;
}

/** Rule R20: a file that is generated on reading has version 0. */
function isStream(qid: Qid): boolean {
  return qid.version === 0;
}

/** Reads from the fid's open file. The caller sends the reply. */
export function readFile(
  { server, ninePFuse }: Session,
  fid: Fid,
  offset: number,
  into: Uint8Array,
  request: SessionRequest,
): number | Promise<Uint8Array> {
  const data = ninePFuse?.read(fid, offset, into.length, request) ?? (
    fid.lateRead
      ? readLate(server, fid, offset, into.length, request)
      : server.read!(fid.node, fid.handle, offset, into, request)
  );
  if (typeof data !== "number" && isStream(server.qid(fid.node))) request.consuming = { fid, offset, data };
  return data;
}

/** Like `readFile`, if the server can lend the bytes instead of copying them. */
function lendFile(
  { server, ninePFuse }: Session,
  fid: Fid,
  offset: number,
  count: number,
  request: SessionRequest,
) {
  ninePFuse?.noteRead(fid);
  return server.lend?.(fid.node, fid.handle, offset, count, request);
}

/** Writes to the fid's open file. The caller sends the reply. */
export function writeFile(
  session: Session,
  fid: Fid,
  offset: number,
  data: Uint8Array,
  request: SessionRequest,
): MaybePromise<number> {
  const { handle, flags } = fid.asFile().opened("write");
  if (!session.server.write) throw new NineError("EROFS", "The file server cannot write files");
  if (!(flags & O.APPEND) && offset + data.byteLength > Number.MAX_SAFE_INTEGER) {
    throw new NineError(
      "EFBIG",
      `A write of ${data.byteLength} bytes at offset ${offset} ends beyond 2^53`,
    );
  }
  const bytes = data.byteLength;
  if (session.writingBytes > 0 && session.engine.writingBytes + bytes > WRITING_BYTES_MAX) {
    throw new NineError(
      "ENOBUFS",
      `${session.engine.writingBytes} bytes wait to be written; the limit is ${WRITING_BYTES_MAX}`,
    );
  }
  const checking = checkWhole(session, fid, bytes, request);
  if (checking) {
    const copy = data.slice();
    const write = () =>
      session.ninePFuse?.writeInPlace(fid, offset, copy, request) ??
        session.server.write!(fid.node, handle, offset, copy, request);
    return writeLater(session, checking.then(write), bytes);
  }
  const result = session.ninePFuse
    ? session.ninePFuse.write(fid, offset, data, request)
    : session.server.write(fid.node, handle, offset, data, request);
  return result instanceof Promise ? writeLater(session, result, bytes) : result;
}

/** Counts an asynchronous write against the memory limit, since the server keeps its bytes until it ends. */
function writeLater(session: Session, writing: Promise<number>, bytes: number): Promise<number> {
  const { engine } = session;
  session.writingBytes += bytes;
  engine.writingBytes += bytes;
  return writing.finally(() => {
    session.writingBytes -= bytes;
    engine.writingBytes -= bytes;
  });
}

type XattrWrite = Extract<Fid["use"], { kind: "xattr-write" }>;

function writeXattr(use: XattrWrite, offset: number, data: Uint8Array, request: SessionRequest): void {
  if (offset !== use.written || offset + data.byteLength > use.value.byteLength) {
    throw new NineError(
      "EINVAL",
      `${data.byteLength} bytes at offset ${offset} of an attribute of ${use.value.byteLength} bytes, ` +
        `${use.written} of which were written: write them in order and no more`,
    );
  }
  use.value.set(data, offset);
  use.written += data.byteLength;
  request.reply("Rwrite", { count: data.byteLength });
}
