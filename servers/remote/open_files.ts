import {
  type CachingContext,
  canWrite,
  type Entry,
  Errno,
  errnoOf,
  FAREWELL,
  type ForwardingContext,
  GRACE_MS,
  isLost,
  NineError,
  O,
  OTHERS_CHANGE_XATTR,
  type OthersChange,
  Qt,
  READS_XATTR,
  RECALLED,
  type RemoteFile,
  reopening,
  type U64,
  type Unanswered,
  untilAnswered,
  UPTIME_XATTR,
} from "../../9p/mod.ts";
import { BulkPacer, PIECE_BYTES } from "./bulk_pacer.ts";
import { Drafts } from "./drafts.ts";
import { pause } from "../../lib/async/pause.ts";
import { HeldLocks } from "./held_locks.ts";
import { appendsHere, type Handle, isTransient, listFrom, lockedTogether, locksBeside } from "./handle.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { withCopy } from "../../lib/pages/spare_page.ts";
import type { Link, LinkConnection } from "./link.ts";
import { nowhere, type Requester, SAME } from "./requester.ts";
import type { LockedFiles } from "./locked_files.ts";
import { discardDraft, keepLateRead, readAfterLate } from "../../9p/outcomes/mod.ts";
import { openAsBefore } from "./open_as_before.ts";
import { append } from "./refused_appends.ts";

/** How often a node is asked again for a file of another node that is away. */
const RETRY_MS = 500;

/** Open files, which are reopened on the next connection when theirs has died. */
export class OpenFiles {
  readonly link: Link;
  readonly handles = new Set<Handle>();
  /** Written files whose close is under way. Its answer says whether they were saved. */
  readonly #saving = new Set<Handle>();
  readonly #pacer = new BulkPacer();
  readonly #drafts: Drafts;
  readonly locks: HeldLocks;
  /** Set for the tree of another node, whose own programs can use a file long before this node has reconnected. */
  locked: LockedFiles | undefined;

  constructor(readonly requester: Requester) {
    this.link = requester.link;
    this.#drafts = new Drafts(requester);
    this.locks = new HeldLocks(requester, {
      use: (handle, signal, action) => this.use(handle, signal, action),
      reopen: (handle) => this.#reopened(handle, undefined),
      onTaken: ({ place, file }) => this.locked?.note(place, file),
    });
    this.link.waitingFids = (connection) =>
      new Set(
        [...this.handles, ...this.#saving].filter((one) => one.life === connection && !one.file.isDirectory)
          .map((
            { file },
          ) => file.fid),
      );
  }

  opened(handle: Pick<Handle, "life" | "file" | "place" | "flags" | "user">): Handle {
    const opened = { ...handle, locks: [], isPlain: this.link.hasPlainFiles };
    this.handles.add(opened);
    this.#drafts.changed(opened);
    return opened;
  }

  /** `isDropped`: the client has gone or given up, so its draft must not be stored. */
  async close(handle: Handle, signal: AbortSignal, isDropped = false): Promise<void> {
    const { life, file } = handle;
    this.handles.delete(handle);
    // An abandoned read must not reopen the file.
    handle.failure = CLOSED;
    // A failed reopening leaves no fid to release.
    handle.reopening?.then(() => handle.file.letGo(), () => {});
    this.locks.closing(handle);
    try {
      // The server closed the file when the connection ended.
      if (!life.client.end) {
        this.link.watch();
        if (handle.unsynced && inPlace(handle) === SAME) this.#saving.add(handle);
        else this.link.stopWaiting(file.fid);
        if (isDropped && await this.#drafts.has(handle)) discardDraft(file);
        await file.close(signal);
      }
    } catch (thrown) {
      this.locks.releaseLater(handle);
      throw this.link.explain(life, thrown);
    } finally {
      this.#saving.delete(handle);
      if (life.client.end) this.locks.releaseLater(handle);
    }
    if (life.client.end) await this.#drafts.checkNotLost(handle);
  }

  /** Whether this connection has an open file that another one could not restore exactly. */
  needs(connection: LinkConnection): boolean {
    return [...this.handles].some((one) =>
      one.life === connection && (one.locks.length > 0 || one.place.isDetached || inPlace(one) === ONCE)
    );
  }

  read(
    handle: Handle,
    offset: number,
    into: Uint8Array,
    { user, signal, keepsData, forwarding }: CachingContext & ForwardingContext,
  ): Promise<Uint8Array> {
    const most = into.byteLength;
    if (handle.lateRead) {
      return readAfterLate(
        handle,
        { offset, count: most },
        signal,
        (own) => this.read(handle, offset, own, { user, signal }),
      );
    }
    if (offset === 0 && !canWrite(handle.flags)) handle.isUsed = false;
    const read = keepsData
      ? async (file: RemoteFile) => into.subarray(0, await file.read(offset, into, signal))
      : (file: RemoteFile) =>
        file.readBytes(offset, most, signal, forwarding?.into === into ? forwarding : undefined);
    const paced = async (file: RemoteFile) => {
      let bytes: Uint8Array | undefined;
      const count = await this.#pacer.run(offset, most, async (at, count) => {
        if (count === most) return (bytes = await read(file)).length;
        bytes ??= keepsData ? into : new Uint8Array(most);
        return await file.read(offset + at, bytes.subarray(at, at + count), signal);
      });
      return count === bytes!.length ? bytes! : bytes!.subarray(0, count);
    };
    const chosen = this.#isBulk(handle, most) ? paced : read;
    const request = inPlace(handle);
    const reading = this.use(handle, signal, (file) => (handle.isUsed = true, chosen(file)), request);
    return request === SAME ? reading : reading.catch((thrown) => {
      const data = signal.aborted && handle.file.client.owedData(handle.file.fid);
      if (data) keepLateRead(handle, { offset, data });
      throw thrown;
    });
  }

  #isBulk(handle: Handle, bytes: number): boolean {
    return this.link.pacesBulk && bytes > PIECE_BYTES && inPlace(handle) === SAME;
  }

  write(
    handle: Handle,
    offset: number,
    data: Uint8Array,
    call: CachingContext,
  ): Promise<number> {
    if (call.keepsData) return this.#write(handle, offset, data, call);
    // To be sent again if the answer is lost, and the bytes die with this call.
    return withCopy(data, (copy) => this.#write(handle, offset, copy, call));
  }

  #write(handle: Handle, offset: number, bytes: Uint8Array, call: CachingContext): Promise<number> {
    const { signal } = call;
    const appends = (handle.flags & O.APPEND) !== 0 || (handle.file.qid.type & Qt.APPEND) !== 0;
    const request = appends ? ONCE : inPlace(handle);
    const written = this.use(handle, signal, async (file) => {
      const { life } = handle;
      const admitted = this.locks.admit(call);
      if (admitted) await admitted;
      handle.isUsed = true;
      const at = appendsHere(handle) ? (await file.getattr(signal)).size : offset;
      const writing = !appends && this.#isBulk(handle, bytes.length)
        ? this.#pacer.run(
          at,
          bytes.length,
          (from, count) => file.write(at + from, bytes.subarray(from, from + count), signal),
        )
        : handle.flags & O.APPEND && !appendsHere(handle)
        ? append(this.requester, handle, at, bytes, signal)
        : file.write(at, bytes, signal);
      const count = await (this.locked?.changing(handle.place, file, writing) ?? writing);
      handle.unsynced ??= { era: life.era, wallMs: Date.now(), monotonicMs: performance.now() };
      this.#drafts.changed(handle);
      return count;
    }, request);
    return request === SAME ? written : written.catch((thrown) => {
      // Programs repeat a write after EINTR, so only the server itself may say that.
      const isUnanswered = thrown instanceof NineError && thrown.errno === Errno.EINTR &&
        thrown !== RECALLED &&
        thrown !== signal.reason && !("replyNumber" in thrown);
      throw isUnanswered ? new NineError("EIO", thrown.message) : thrown;
    });
  }

  /**
   * In 9P2000 and .u, a second listing is read through a new fid. read(5) lets a client rewind a directory at offset 0, but
   * Plan 9's exportfs refuses that, and servers on 9fans.net/go/plan9/srv9p go on where they were. Most servers of .L do rewind,
   * so there a new fid only confirms that a directory has become empty.
   */
  list(handle: Handle, cookie: U64, max: number, signal: AbortSignal): Promise<Entry[]> {
    return this.use(handle, signal, async () => {
      const rewinds = cookie === 0 && handle.listing !== undefined && handle.listedIn === handle.life;
      if (rewinds && !handle.place.isDetached) await this.#reopenDirectory(handle, signal);
      const hadEntries = cookie === 0 && handle.page !== undefined &&
        (handle.page.cookie !== 0 || !handle.page.isEnd);
      const entries = await listFrom(handle, cookie, max, signal);
      if (entries.length > 0 || !hadEntries || handle.place.isDetached) return entries;
      await this.#reopenDirectory(handle, signal);
      return await listFrom(handle, cookie, max, signal);
    });
  }

  #reopenDirectory(handle: Handle, signal: AbortSignal): Promise<void> {
    return this.requester.once(handle.place, { signal, user: handle.user }, async ({ life, file: from }) => {
      let spare = await from.clone(signal);
      try {
        await spare.open(O.RDONLY, signal);
        if (this.handles.has(handle) && handle.life === life) [handle.file, spare] = [spare, handle.file];
      } finally {
        spare.letGo();
      }
    });
  }

  /** Like a write, a change of the length may be in a draft, which opening the file again would lose. */
  resized(handle: Handle): void {
    handle.isUsed = true;
    this.#drafts.changed(handle);
  }

  /** Fails for writes of an earlier era, unless the server shows that it has not lost power since. */
  fsync(handle: Handle, dataOnly: boolean, signal: AbortSignal): Promise<void> {
    return this.use(handle, signal, async (file) => {
      const { unsynced, life } = handle;
      const isDoubtful = unsynced && unsynced.era !== life.era && !await hasRunSince(file, unsynced, signal);
      handle.unsynced = undefined;
      if (isDoubtful) {
        throw new NineError(
          "EIO",
          `The connection to ${this.link.name} was lost since the file was written, and what was not synced may be lost too`,
        );
      }
      this.#drafts.synced(handle);
      try {
        await file.fsync(dataOnly, signal);
      } catch (thrown) {
        handle.unsynced = unsynced ?? handle.unsynced;
        this.#drafts.changed(handle);
        throw thrown;
      }
    });
  }

  /** Does something with the open file, again if its answer is lost, unless `request` says otherwise. */
  async use<T>(
    handle: Handle,
    signal: AbortSignal | undefined,
    action: (file: RemoteFile) => Promise<T>,
    request = SAME,
  ): Promise<T> {
    const send = async (): Promise<T> => {
      if (handle.life.client.end) await this.#back(handle, signal);
      const { life, file } = handle;
      this.link.watch();
      try {
        return await action(file);
      } catch (thrown) {
        // A stream, whose read may have had an effect, is not opened again.
        if (life.client.end === FAREWELL && isLost(life.client, thrown)) return await send();
        throw this.link.explain(life, thrown);
      }
    };
    return await untilAnswered(request, { send, look: nowhere }) as T;
  }

  /** Reopens the file. An unreachable server gives EIO, which callers of read(2) expect. */
  async #back(handle: Handle, signal: AbortSignal | undefined): Promise<void> {
    while (true) {
      try {
        return await this.#reopened(handle, signal);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOTCONN) throw thrown;
        // A node that has restarted needs some time to meet the node that has the file.
        const isEarly = this.link.isConnected && Date.now() - this.link.sinceMs < GRACE_MS;
        const waits = isEarly && this.link.reclaimsLocks && !handle.file.isDirectory;
        if (!waits) throw new NineError("EIO", (thrown as Error).message);
      }
      await pause(RETRY_MS, signal);
      signal?.throwIfAborted();
    }
  }

  async #reopened(handle: Handle, signal: AbortSignal | undefined): Promise<void> {
    if (handle.failure !== undefined) throw handle.failure;
    // Another request may have reopened it while this one waited.
    if (!handle.life.client.end) return;
    if (!handle.reopening) {
      const group = lockedTogether(handle, this.handles);
      const reopening = this.#reopenAll(group).finally(() => {
        for (const one of group) one.reopening = undefined;
      });
      for (const one of group) one.reopening = reopening;
    }
    await orAborted(handle.reopening!, signal);
  }

  /**
   * Reopens all of these files, or none. A program relies on its locks together: with only the lock on its database back,
   * SQLite would take itself for the last user, and remove a log that has another program's commits.
   */
  async #reopenAll(group: readonly Handle[]): Promise<void> {
    const results = await Promise.allSettled(group.map((handle) => this.#openAgain(handle)));
    const opened = results.flatMap((result) => result.status === "fulfilled" ? [result.value] : []);
    const errors = results.flatMap((result) => result.status === "rejected" ? [result.reason] : []);
    if (errors.length === 0) {
      return group.forEach((handle, i) => Object.assign(handle, opened[i], { doubt: undefined }));
    }
    for (const { file } of opened) file.letGo();
    const failure = errors.find((thrown) => !isTransient(thrown));
    for (const handle of group) {
      handle.failure ??= failure;
      if (failure !== undefined) this.locks.releaseLater(handle);
    }
    throw failure ?? errors[0];
  }

  async #openAgain(handle: Handle): Promise<Pick<Handle, "life" | "file">> {
    await Promise.all(locksBeside(handle, this.handles).map((one) => this.#reopened(one, undefined)));
    const { qid } = handle.file;
    // A control file that has not been used loses nothing by a new open. A stream loses what it said meanwhile.
    const mayBeFresh = inPlace(handle) === ONCE && !handle.isUsed && !(handle.flags & (O.TRUNC | O.CREAT));
    const { flags, locks } = reopening({
      ...handle,
      qid: mayBeFresh || handle.isPlain ? { ...qid, version: 1 } : qid,
    });
    // Not the caller's signal: other requests for the file share this attempt.
    const call = { signal: this.link.closing, user: handle.user };
    const waitMs = handle.file.isDirectory ? undefined : this.link.openFilesWaitMs;
    return await this.requester.once(handle.place, call, async ({ life, file: from }) => {
      if (mayBeFresh && !await readsEnd(from)) reopening({ ...handle, qid });
      const file = await from.clone();
      try {
        await openAsBefore(file, flags);
        const before = this.locked && locks.length > 0 ? await file.getattr() : undefined;
        const wasKept = await this.locks.retake(handle, file);
        await this.#checkContents(handle, file);
        await this.locked?.check(handle, file, wasKept ? before : undefined);
      } catch (thrown) {
        file.letGo();
        throw thrown;
      }
      return { life, file };
    }, waitMs);
  }

  /**
   * Throws where going on with the file would mix its writes with those of another copy of its volume. Locks are no protection:
   * SQLite trusts its cache if the new version has the same change counter, as the winner of a conflict can.
   */
  async #checkContents({ file: before, flags, locks }: Handle, file: RemoteFile): Promise<void> {
    if (locks.length === 0 && !canWrite(flags)) return;
    const { version } = before.qid;
    if (version === file.qid.version) return;
    // There is no answer if the file is in no volume, or its server does not know the attribute.
    const change = (await textAttribute(file, OTHERS_CHANGE_XATTR + version) ?? "none") as OthersChange;
    if (change === "none" || change === "continued" && (flags & O.APPEND) !== 0) return;
    throw new NineError(
      "EIO",
      `The connection to ${this.link.name} was lost, and another node has changed the file meanwhile: open it again`,
    );
  }
}

/** Margins for comparing another machine's uptime with a time that was measured here. */
const CLOCK_DRIFT = 1.001;
const ROUNDING_MS = 2000;
const CLOSED = new NineError("EBADF", "The file was closed");
const ONCE: Unanswered = { does: "once" };

/** Reads and writes at an offset can be repeated. Those of a stream or control file cannot. */
function inPlace({ file: { qid }, isPlain }: Handle): Unanswered {
  return !isPlain && qid.version === 0 && !(qid.type & Qt.DIR) ? ONCE : SAME;
}

/** Whether the machine that stores the file has been up since that write. */
async function hasRunSince(
  file: RemoteFile,
  { wallMs, monotonicMs }: NonNullable<Handle["unsynced"]>,
  signal: AbortSignal,
): Promise<boolean> {
  const answer = await textAttribute(file, UPTIME_XATTR, signal);
  // The wall clock can be set back, and the other one stands still during a suspend.
  const agoMs = Math.max(Date.now() - wallMs, performance.now() - monotonicMs);
  return answer !== undefined &&
    Number(answer) * 1000 > agoMs * CLOCK_DRIFT + ROUNDING_MS;
}

/** Whether the server says that reads of the file end, and do not wait. */
async function readsEnd(file: RemoteFile): Promise<boolean> {
  return await textAttribute(file, READS_XATTR) === "finite";
}

/** Undefined if the server has no such attribute. Throws only if the request got no answer. */
async function textAttribute(
  file: RemoteFile,
  name: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  if (file.client.dialect !== "9P2000.L") return undefined;
  try {
    return new TextDecoder().decode(await file.getxattr(name, signal));
  } catch (thrown) {
    if (file.client.end || signal?.aborted || thrown === RECALLED) throw thrown;
  }
}
