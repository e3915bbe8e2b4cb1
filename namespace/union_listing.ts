import {
  type Entry,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  pathOfText,
  type Qid,
  Qt,
  type RequestContext,
  S,
  then,
  type U64,
} from "../9p/mod.ts";
import { inMember, isSkipped, memberError } from "./away.ts";
import type { Backing } from "./node.ts";
import type { Point } from "./point.ts";
import { recover } from "../lib/async/maybe_promise.ts";

/** The mount point of such a server can be walked to, but is in no listing. Binds of its files are listed. */
export const unlistedServers: WeakSet<FileServer<object>> = new WeakSet();

/** An open directory: the parts that its listing is made of. */
export interface Part {
  readonly backing: Backing;
  readonly handle: unknown;
}

/** An entry's position in a union: its part (a member, or the mount points) and its cookie in that part. */
interface Position {
  readonly part: number;
  readonly cookie: U64;
}

/** The part that lists mount points. */
const MOUNTED = -1;

/**
 * The listing of a directory that is made of several parts: first the names where something is mounted, then each
 * member's. A name that an earlier part has hides a later one. Cookies are numbers of positions, which carry the
 * member and its own cookie, and stay valid as long as the directory is open. Each position has one number, so that
 * listing a directory again and again takes no memory.
 */
export class UnionListing {
  readonly #positions: Position[] = [];
  /** By part, MOUNTED first: the numbers of positions by their cookies. */
  readonly #numbers: Map<U64, number>[];
  /** Which part shows a name, since the listing last began. */
  readonly #shownBy = new Map<string, number>();
  /** The error from a member's listing. */
  #broken: { readonly thrown: unknown } | undefined;
  /** The parts that were left out because they are away. */
  readonly #skipped = new Set<Backing>();

  constructor(readonly point: Point, readonly parts: readonly Part[]) {
    this.#numbers = Array.from({ length: 1 + parts.length }, () => new Map());
  }

  list(cookie: U64, max: number, withAttr: boolean, call: RequestContext): MaybePromise<Entry[]> {
    if (cookie === 0) {
      this.#shownBy.clear();
      this.#broken = undefined;
      this.#skipped.clear();
    }
    const from = cookie === 0 ? { part: MOUNTED, cookie: 0 } : this.#positions[Number(cookie) - 1];
    return from ? this.#listFrom(from, max, withAttr, call) : [];
  }

  #listFrom(from: Position, max: number, withAttr: boolean, call: RequestContext): MaybePromise<Entry[]> {
    if (from.part === MOUNTED) {
      // Children are in the order of their serials.
      const children = [...this.point.children.values()].filter((child) =>
        child.serial > Number(from.cookie) && !isUnlisted(child)
      );
      if (children.length > 0) {
        return children.slice(0, max).map((child) =>
          this.#entry({ name: child.name, cookie: child.serial, ...childEntry(child) }, MOUNTED)
        );
      }
      return this.#listFrom({ part: 0, cookie: 0 }, max, withAttr, call);
    }
    const part = this.parts[from.part];
    if (!part) {
      if (this.#broken) throw this.#broken.thrown;
      return [];
    }
    return then(
      this.#page(part, from.cookie, max, withAttr, call),
      (entries) => {
        if (entries.length === 0) {
          return this.#listFrom(
            { part: from.part + 1, cookie: 0 },
            max,
            withAttr,
            call,
          );
        }
        const shown = entries.filter(({ name }) => (this.#shownBy.get(name) ?? from.part) === from.part);
        if (shown.length === 0) {
          const { cookie } = entries[entries.length - 1];
          return this.#listFrom({ part: from.part, cookie }, max, withAttr, call);
        }
        return shown.map((entry) => {
          entry.qid = part.backing.mount.source.qid(entry.qid);
          if (entry.attr) entry.attr.qid = entry.qid;
          return this.#entry(entry, from.part);
        });
      },
    );
  }

  /** A member whose listing fails does not hide the others: its error is thrown at the end, unless it is skipped. */
  #page(
    { backing, handle }: Part,
    cookie: U64,
    max: number,
    withAttr: boolean,
    call: RequestContext,
  ): MaybePromise<Entry[]> {
    const { mount, inner } = backing;
    const broken = (thrown: unknown): Entry[] => {
      if (errnoOf(thrown) === Errno.EINTR) throw thrown;
      const isLeftOut = isSkipped(mount, thrown) && this.#skipped.add(backing).size < this.parts.length;
      if (!isLeftOut) this.#broken ??= { thrown: memberError(mount, thrown) };
      return [];
    };
    const list = () => mount.server.list?.(inner, handle, cookie, max, withAttr, call) ?? [];
    return recover(() => inMember(backing, list, call.signal), broken);
  }

  #entry(entry: Entry, part: number): Entry {
    this.#shownBy.set(entry.name, part);
    const numbers = this.#numbers[part + 1];
    let number = numbers.get(entry.cookie);
    if (number === undefined) {
      number = this.#positions.push({ part, cookie: entry.cookie });
      numbers.set(entry.cookie, number);
    }
    return { ...entry, cookie: number };
  }
}

function isUnlisted({ members }: Point): boolean {
  return members.length === 1 && !members[0].bound && unlistedServers.has(members[0].server);
}

/** A mount point is listed as its first member, or as a plain directory. */
function childEntry(child: Point): Pick<Entry, "qid" | "mode"> {
  const [first] = child.backings;
  const qid = first ? first.mount.source.qid(first.mount.server.qid(first.inner)) : pointQid(child);
  return { qid, mode: qid.type & Qt.DIR ? S.IFDIR : S.IFREG };
}

/** The qid of a directory that is nothing but a way to mounted names: made from its path, so stable. */
export function pointQid(point: Point): Qid {
  return { type: Qt.DIR, version: 0, path: pathOfText(point.path) };
}
