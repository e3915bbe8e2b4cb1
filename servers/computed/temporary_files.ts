import {
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  plainAttr,
  type Principal,
  type Qid,
  Qt,
  type RequestContext,
  S,
} from "../../9p/mod.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";
import { computedPath } from "./computed.ts";

/** The contents of a temporary file. */
export interface TemporaryText {
  readonly size: number;
  read(offset: number, into: Uint8Array): number;
  write(offset: number, data: Uint8Array): void;
  truncate(size: number): void;
}

export interface Drafts {
  temporary(user: string): TemporaryText;
  /** Frees a text. With a name, it is first kept among the refused ones. */
  discard(text: TemporaryText, keptName?: string): Promise<void>;
}

interface Options<N> {
  readonly drafts: () => Promise<Drafts>;
  /** Whether the files of a directory are views, or the members of one. */
  readonly contentsOf: (dir: N) => MaybePromise<"views" | "members" | undefined>;
  /** When the source of a view last changed, in milliseconds since 1970. */
  readonly changedMs: (view: N, call: RequestContext) => Promise<number>;
  readonly newNode: (dir: N, name: string) => N;
}

interface Temporary {
  readonly key: string;
  readonly text: TemporaryText;
  readonly qid: { type: number; version: number; path: number };
  readonly timer: NodeJS.Timeout;
  readonly attr: { mode: number; uid: Principal; gid: Principal; mtimeSec: number };
  holds: number;
  /** When it was created or last emptied. Its program reads the view at about that time. */
  begunMs: number;
  /** A change has failed since then, so the text is incomplete. */
  isBroken?: boolean;
}

/** A file that is not renamed so long after its last write goes to the refused texts. */
const IDLE_MS = 10 * 60_000;
const PIECE_BYTES = 256 * 1024;
/** As sed, perl, mktemp, rsync and editors name them. */
const TEMPORARY_NAME = /^[.#]|^(sed|XX)\w{6}$|^tmp|^temp\b|[._-](tmp|temp|new)(\b|_|\d)|~$/;
/** vim's probe and swap files, and our own parts: refused, these programs write in place and notice a conflict. */
const IN_PLACE_NAME = /^\d+$|\.sw[a-z]x?$|^\.lux9-part-/;
/** The handles of a temporary file. */
const WRITING = {};
const APPENDING = {};

/**
 * Lets programs save a view by renaming a new file over it, as `sed -i` does. That file is a draft which only its writer
 * sees, and the rename is the save. Other names are refused, so that nobody takes a draft for a stored file.
 */
export function withTemporaryFiles<N extends { renamedTo?: N }>(
  inner: FileServer<N, unknown>,
  options: Options<N>,
): FileServer<N, unknown> {
  const named = new Map<string, N>();
  const temporaries = new WeakMap<N, Temporary>();
  const keyOf = (dir: N, name: string, call: RequestContext): string =>
    `${inner.qid(dir).path}/${name}/${call.user.name}`;
  const shown = (node: N): N => node.renamedTo ?? node;
  const unsaved = (node: N): Temporary | undefined => temporaries.get(shown(node));
  const isOwn = (handle: unknown): boolean => handle === WRITING || handle === APPENDING;
  const handleFor = (flags: number): object => flags & O.APPEND ? APPENDING : WRITING;
  const exists = (dir: N, name: string, call: RequestContext): MaybePromise<boolean> =>
    attempt(() => inner.walk(dir, name, call), () => true, () => false);

  async function admits(dir: N, name: string, call: RequestContext): Promise<boolean> {
    const held = await options.contentsOf(dir);
    if (!held || IN_PLACE_NAME.test(name)) return false;
    if (TEMPORARY_NAME.test(name)) return true;
    const dot = name.lastIndexOf(".");
    return dot < 0 ? held === "views" : await exists(dir, name.slice(0, dot), call);
  }

  async function end(node: N, keptName?: string): Promise<void> {
    const { key, text, timer } = temporaries.get(node)!;
    if (named.get(key) !== node) return;
    named.delete(key);
    clearTimeout(timer);
    await (await options.drafts()).discard(text, keptName);
  }

  function edit(file: Temporary, change: (text: TemporaryText) => void): void {
    file.qid.version++;
    file.timer.refresh();
    try {
      change(file.text);
    } catch (thrown) {
      file.isBroken = true;
      throw thrown;
    }
  }

  function truncate(file: Temporary, size: number): void {
    edit(file, (text) => text.truncate(size));
    if (size > 0) return;
    file.begunMs = Date.now();
    file.isBroken = false;
  }

  async function save({ text, begunMs }: Temporary, view: N, call: RequestContext): Promise<void> {
    const handle = await inner.open!(view, O.WRONLY | O.TRUNC, call);
    try {
      for (let offset = 0; offset < text.size; offset += PIECE_BYTES) {
        const piece = new Uint8Array(PIECE_BYTES);
        await inner.write!(view, handle, offset, piece.subarray(0, text.read(offset, piece)), call);
        await new Promise((resume) => setImmediate(resume));
      }
      // The view itself notices the changes after its open. A time in the future comes from another clock, and tells nothing.
      const changedMs = await options.changedMs(view, call);
      if (changedMs > begunMs && changedMs <= Date.now()) {
        throw new NineError(
          "ESTALE",
          `The source of ${
            inner.name(view)
          } has changed since the temporary file was begun: read the view again`,
        );
      }
    } catch (thrown) {
      // A close of a dropped connection saves nothing.
      const { user, session, tag, signal } = call;
      await attempt(
        () => inner.close!(view, handle, { user, session, tag, signal, dropped: true }),
        () => {},
        () => {},
      );
      throw thrown;
    }
    await inner.close!(view, handle, call);
  }

  function qid(node: N): Qid {
    const file = unsaved(node);
    return file ? { ...file.qid } : inner.qid(shown(node));
  }

  return {
    ...inner,
    qid,
    name: (node) => inner.name(shown(node)),
    parent: (node) => inner.parent(shown(node)),
    walk: (dir, name, call) =>
      named.size > 0 && named.get(keyOf(dir, name, call)) || inner.walk(dir, name, call),
    hold(node) {
      const file = unsaved(node);
      if (file) file.holds++;
      else inner.hold!(shown(node));
    },
    drop(node) {
      const file = unsaved(node);
      if (file) file.holds--;
      else inner.drop!(shown(node));
    },
    async create(dir, name, what, flags, call) {
      if (!await admits(dir, name, call)) return await inner.create!(dir, name, what, flags, call);
      const drafts = await options.drafts();
      const key = keyOf(dir, name, call);
      const { mode, uid, gid = (await inner.getattr(dir, undefined, call)).gid } = what;
      if (await exists(dir, name, call) || named.has(key)) throw new NineError("EEXIST", `${name} exists`);
      const node = options.newNode(dir, name);
      temporaries.set(node, {
        key,
        holds: 0,
        begunMs: Date.now(),
        text: drafts.temporary(call.user.name),
        qid: { type: Qt.FILE, version: 1, path: computedPath(0, crypto.randomUUID()) },
        timer: setTimeout(() => end(node, name).catch(() => {}), IDLE_MS).unref(),
        attr: { mode, uid, gid, mtimeSec: Math.floor(Date.now() / 1000) },
      });
      named.set(key, node);
      return { node, handle: handleFor(flags) };
    },
    async rename(node, dir, name, noReplace, call) {
      const file = unsaved(node) ?? refuseNameChange(inner.name(shown(node)));
      const view = await inner.walk(dir, name, call);
      if (noReplace) throw new NineError("EEXIST", `${name} exists`);
      if (file.isBroken) {
        throw new NineError(
          "EIO",
          `A write to the temporary file failed, so it cannot replace ${name}: write it again`,
        );
      }
      await save(file, view, call);
      if (node.renamedTo) return;
      node.renamedTo = view;
      for (let i = 0; i < file.holds; i++) inner.hold!(view);
      await end(node);
    },
    remove: (node, call) => unsaved(node) ? end(node) : inner.remove!(shown(node), call),
    getattr(node, handle, call) {
      const file = unsaved(node);
      if (!file) return inner.getattr(shown(node), isOwn(handle) ? undefined : handle, call);
      const { mode, uid, gid, mtimeSec } = file.attr;
      return { ...plainAttr(qid(node), S.IFREG | mode & 0o777, uid, gid, mtimeSec), size: file.text.size };
    },
    setattr(node, change, handle, call) {
      const file = unsaved(node);
      if (!file) return inner.setattr!(shown(node), change, handle, call);
      // The source keeps its own owner and mode.
      file.attr.mode = change.mode ?? file.attr.mode;
      if (change.size !== undefined) truncate(file, change.size);
    },
    open(node, flags, call) {
      const file = unsaved(node);
      if (!file) return inner.open!(shown(node), flags, call);
      if (flags & O.TRUNC) truncate(file, 0);
      return handleFor(flags);
    },
    close: (node, handle, call) => isOwn(handle) ? undefined : inner.close!(shown(node), handle, call),
    fsync: (node, handle, dataOnly, call) => inner.fsync!(shown(node), handle, dataOnly, call),
    read: (node, handle, offset, into, call) =>
      isOwn(handle)
        ? temporaries.get(node)!.text.read(offset, into)
        : inner.read!(node, handle, offset, into, call),
    write(node, handle, offset, data, call) {
      if (!isOwn(handle)) return inner.write!(node, handle, offset, data, call);
      edit(temporaries.get(node)!, (text) => text.write(handle === APPENDING ? text.size : offset, data));
      return data.byteLength;
    },
    getxattr: (node, name, call) => inner.getxattr!(shown(node), name, call),
  };
}

export function refuseNameChange(name: string): never {
  throw new NineError(
    "EROFS",
    `${name} is computed, and cannot be renamed or removed: do that to its source`,
  );
}
