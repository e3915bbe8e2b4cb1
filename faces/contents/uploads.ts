import { Errno, errnoOf, NineError, type RemoteFile, splitPath } from "../../9p/mod.ts";
import { ConditionFailed, type Contents, Draft } from "../client/files/mod.ts";
import { type Caller, HttpError, type PartNote, type PartNotes } from "../http/mod.ts";

type Upload = NonNullable<PartNote["upload"]>;

export interface Progress extends Upload {
  readonly offset: number;
}

const LIFE_MS = 7 * 86_400_000;
/** Limit for a user's unfinished uploads, and for the finished ones that are remembered. */
const UPLOADS_MAX = 1000;
/** These errors end an upload. Its hidden part would take room that the user cannot find. */
const HOPELESS: ReadonlySet<number> = new Set([Errno.ENOSPC, Errno.EDQUOT, Errno.EFBIG, Errno.ENOENT]);

/** Resumable uploads. An upload's offset is the size of its part, so the two agree after any crash. */
export class Uploads {
  /** For a client that missed the last answer. */
  readonly #finished = new Map<string, PartNote>();
  /** The directories of unfinished ones, which somebody may move between two requests. */
  readonly #dirs = new Map<string, RemoteFile>();
  readonly #busy = new Map<string, { stop: AbortController; done: Promise<unknown> }>();

  constructor(readonly notes: PartNotes) {}

  /** Returns the upload's id. */
  async create({ files, grant }: Caller, wanted: Omit<Upload, "expiresMs">): Promise<string> {
    const { draft, old } = await Draft.plan(files.tree, wanted.path, {
      ...wanted.condition,
      follow: wanted.follow,
    });
    if ([...this.notes.all.values()].filter((note) => note.grant.user === grant.user).length >= UPLOADS_MAX) {
      throw new HttpError(429, "EAGAIN", `${UPLOADS_MAX} uploads are unfinished: finish or delete some`);
    }
    const upload = { ...wanted, path: draft.path, expiresMs: Date.now() + LIFE_MS };
    const id = this.notes.add({ part: draft.part, grant, upload });
    try {
      for (const other of this.#dirs.keys()) if (!this.notes.all.has(other)) this.#forget(other);
      this.#dirs.set(id, await files.tree.walk(splitPath(draft.part).dir, { follow: true }));
      await (await draft.create(old)).close();
      return id;
    } catch (thrown) {
      this.#forget(id);
      throw thrown;
    }
  }

  progress(caller: Caller, id: string): Promise<Progress> {
    return this.#alone(caller, id, (draft, note) => this.#settle(id, draft, note));
  }

  /** `body` gets the number of bytes that are missing. 409 unless `offset` is where the upload stands. */
  append(
    caller: Caller,
    id: string,
    offset: number,
    body: (bytesMax: number, stop: AbortSignal) => Contents,
  ): Promise<Progress> {
    return this.#alone(caller, id, async (draft, note, stop) => {
      const before = await this.#settle(id, draft, note);
      if (offset !== before.offset) {
        throw new HttpError(
          409,
          "EINVAL",
          `Upload-Offset is ${offset}, and the upload stands at ${before.offset}`,
        );
      }
      if (offset < before.length) await draft.append(offset, body(before.length - offset, stop));
      return await this.#settle(id, draft, note);
    });
  }

  remove(caller: Caller, id: string): Promise<void> {
    return this.#alone(caller, id, (draft) => this.#discard(id, draft));
  }

  /** Commits an upload that is complete: a client takes a full offset for a stored file. */
  async #settle(id: string, draft: Draft, note: Required<PartNote>): Promise<Progress> {
    const { upload } = note;
    if (this.#finished.has(id)) return { ...upload, offset: upload.length };
    const { size } = await draft.tree.stat(draft.part);
    if (size === upload.length) {
      const modified = upload.modifiedMs === undefined ? undefined : new Date(upload.modifiedMs);
      await draft.commit({ ...upload.condition, modified, follow: upload.follow }).catch(async (thrown) => {
        if (thrown instanceof ConditionFailed) await this.#discard(id, draft);
        throw thrown;
      });
      this.#forget(id);
      this.#finished.set(id, note);
      if (this.#finished.size > UPLOADS_MAX) this.#finished.delete(this.#finished.keys().next().value!);
    }
    return { ...upload, offset: size };
  }

  async #discard(id: string, draft: Draft): Promise<void> {
    const dir = this.#dirs.get(id);
    await draft.discard(dir?.client.end ? undefined : dir);
    this.#forget(id);
    this.#finished.delete(id);
  }

  #forget(id: string): void {
    this.notes.delete(id);
    this.#dirs.get(id)?.letGo();
    this.#dirs.delete(id);
  }

  /** A new request ends the one before it, whose connection may be dead without anybody knowing. */
  async #alone<T>(
    { files, grant }: Caller,
    id: string,
    act: (draft: Draft, note: Required<PartNote>, stop: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const note = this.notes.all.get(id) ?? this.#finished.get(id);
    const upload = note?.upload;
    if (!upload || JSON.stringify(note.grant) !== JSON.stringify(grant)) {
      throw new NineError("ENOENT", "There is no such upload: start a new one");
    }
    const before = this.#busy.get(id);
    before?.stop.abort(new NineError("EBUSY", "A later request took over this upload"));
    const stop = new AbortController();
    const draft = new Draft(files.tree, upload.path, note.part);
    const run = () =>
      act(draft, { ...note, upload }, stop.signal).catch(async (thrown) => {
        const isBadRequest = thrown instanceof HttpError;
        if (!isBadRequest && HOPELESS.has(errnoOf(thrown))) await this.#discard(id, draft).catch(() => {});
        throw thrown;
      });
    const done = before?.done.then(run, run) ?? run();
    this.#busy.set(id, { stop, done });
    try {
      return await done;
    } finally {
      if (this.#busy.get(id)?.done === done) this.#busy.delete(id);
    }
  }
}
