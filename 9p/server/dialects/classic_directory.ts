/** Reading directories in 9P2000 and 9P2000.u: read(5) gives whole stat entries, in order (rule R28). */
import { S, type U64 } from "../../qid.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { writeStat } from "../../wire/stat.ts";
import { Writer } from "../../wire/writer.ts";
import type { Fid } from "../fid.ts";
import { type Attr, type Entry, type MaybePromise, plainAttr, then } from "../file_server.ts";
import { statOf } from "../modes.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";
import { recover } from "../../../lib/async/maybe_promise.ts";
import { NOBODY } from "../../principal.ts";
import { follow, type Name, targetForStat } from "./links.ts";
import { isInTheWay, isSpecial } from "./special_files.ts";

/** About what an entry takes; a list asks for as many as may fit, and the rest is asked for again. */
const ENTRY_BYTES = 80;

/** The requested range of a listing, and the `room` in bytes that the reply has for it. */
interface Part {
  readonly offset: number;
  readonly end: number;
  readonly room: number;
}

export function readDirectory(
  session: Session,
  fid: Fid,
  { offset, end, room }: Part,
  request: Request,
): MaybePromise<void> {
  const { handle, list } = fid.opened("read");
  if (offset === 0) {
    list.offset = 0;
    list.cookie = 0;
    list.end = 0;
  } else if (offset !== list.offset) {
    throw new NineError(
      "EINVAL",
      `A directory read at ${offset}; allowed: 0 and ${list.offset}, where the last ended`,
    );
  }
  if (session.ninePFuse?.pausesListing(fid, offset)) {
    return request.reply("Rread", { data: new Uint8Array() });
  }
  // Linux fills its buffer: after a short reply it asks for the rest of the same count, however little that
  // is, and takes an error there for one of the whole listing. A client whose buffer is really too small asks
  // for a different range.
  const isRest = end === list.end;
  if (!session.server.list) throw new NineError("EOPNOTSUPP", "The file server cannot list directories");
  const max = Math.ceil(room / ENTRY_BYTES);
  const page = new Page(session, fid, room, request);
  const more = (entries: Entry[]): MaybePromise<void> =>
    then(page.add(entries, 0), (state) => {
      // Entries that have gone since they were listed leave a page empty, yet it is not the end.
      if (state === "room" && page.isEmpty && entries.length > 0) {
        return then(session.server.list!(fid.node, handle, page.cookie, max, true, request), more);
      }
      if (state === "full" && page.isEmpty && !isRest) {
        throw new NineError(
          "EINVAL",
          `A directory read of ${room} bytes: the next entry does not fit into it`,
        );
      }
      list.offset = offset + page.bytes;
      list.cookie = page.cookie;
      list.end = end;
      if (!page.isEmpty) session.ninePFuse?.listed(fid);
      request.moved(page.data.byteLength);
      request.reply("Rread", { data: page.data });
    });
  return then(session.server.list(fid.node, handle, list.cookie, max, true, request), more);
}

/** One reply's worth of whole entries. */
class Page {
  readonly #out = new Writer();
  /** Says whether the client has room for one more entry, if it has a limit of its own. */
  readonly #fits: ((name: string) => boolean) | undefined;
  cookie: U64;

  constructor(
    readonly session: Session,
    readonly fid: Fid,
    readonly room: number,
    readonly request: Request,
  ) {
    this.cookie = fid.opened("read").list.cookie;
    this.#fits = session.ninePFuse?.listingRoom();
  }

  get bytes(): number {
    return this.#out.length;
  }
  get isEmpty(): boolean {
    return this.#out.length === 0;
  }
  get data(): Uint8Array {
    return this.#out.written();
  }

  /** Adds the entries from index `from` on, until one does not fit. */
  add(entries: Entry[], from: number): MaybePromise<"full" | "room"> {
    for (let i = from; i < entries.length; i++) {
      const entry = entries[i];
      const later = entry.attr && !isSymlink(entry.attr)
        ? this.#putOrSkip(entry, entry.attr)
        : this.#lookUp(entry);
      if (later instanceof Promise) {
        return later.then((fits) => fits ? this.add(entries, i + 1) : "full");
      }
      if (!later) return "full";
    }
    return "room";
  }

  /** Fetches attributes that the listing lacks. A file whose stat fails is listed with its type alone. */
  #lookUp(entry: Entry): MaybePromise<boolean> {
    const { server, engine: { principals } } = this.session;
    const failed = (thrown: unknown): boolean => {
      const errno = errnoOf(thrown);
      if (errno === Errno.EINTR) throw thrown;
      if (errno !== Errno.ENOENT && errno !== Errno.ESTALE) {
        const uid = principals.user(NOBODY);
        const gid = principals.group(NOBODY);
        return this.#putOrSkip(entry, plainAttr(entry.qid, entry.mode & S.IFMT, uid, gid));
      }
      this.cookie = entry.cookie;
      return true;
    };
    return recover(() =>
      then(
        server.walk(this.fid.node, entry.name, this.request),
        (node) =>
          then(
            server.getattr(node, undefined, this.request),
            (attr) => isSymlink(attr) ? this.#putLink(entry, node, attr) : this.#putOrSkip(entry, attr),
          ),
      ), failed);
  }

  #putLink(entry: Entry, link: unknown, attr: Attr): MaybePromise<boolean> {
    if (this.session.dialect !== "9P2000") {
      return then(
        targetForStat(this.session, link, this.request),
        (target) => this.#put(entry, attr, target),
      );
    }
    return follow(link, this.fid.root, this.request).then(
      (target) => this.#putOrSkip(entry, target.attr ?? attr, target.missing),
      // A link that may lead to a file is listed, so that a copy fails instead of lacking it.
      (thrown) => errnoOf(thrown) === Errno.EINTR ? Promise.reject(thrown) : this.#put(entry, attr, ""),
    );
  }

  /** Leaves out the files that 9P2000 cannot describe. */
  #putOrSkip(entry: Entry, attr: Attr, missing?: Name): boolean {
    const { session } = this;
    const isListed = session.dialect !== "9P2000" || !isSpecial(attr.mode) ||
      isInTheWay(session, session.server.qid(this.fid.node).path, missing);
    if (isListed) return this.#put(entry, attr, "");
    this.cookie = entry.cookie;
    return true;
  }

  #put(entry: Entry, attr: Attr, target: string): boolean {
    const { engine, dialect } = this.session;
    if (this.#fits?.(entry.name) === false) return false;
    const before = this.#out.length;
    writeStat(this.#out, statOf(entry.name, attr, target, engine.principals, dialect!), dialect!);
    if (this.#out.length > this.room) {
      this.#out.cancel(before);
      return false;
    }
    this.cookie = entry.cookie;
    return true;
  }
}

function isSymlink(attr: Attr): boolean {
  return (attr.mode & S.IFMT) === S.IFLNK;
}
