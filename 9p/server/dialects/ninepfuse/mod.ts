/**
 * The rules for 9pfuse, the FUSE client of plan9port. It drops much of what a program has told the kernel, such as O_APPEND,
 * and these rules make up for that. The handlers reach them only through `Session.ninePFuse`, which is
 * undefined for every other client.
 *
 * Some of the rules guess what a program means. Add no further guess: refuse a new case, or list it in docs/reference/mounting.md.
 */
import { recover } from "../../../../lib/async/maybe_promise.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../../os/mod.ts";
import { MAX_READ_SUFFIX } from "../../../address.ts";
import { is9pfuse, ninePFuseErrorText } from "../../../error_text.ts";
import { O } from "../../../qid.ts";
import { IOHDRSZ } from "../../../wire/codec.ts";
import type { Body } from "../../../wire/messages.ts";
import { readLate } from "../read_late.ts";
import { becomeFile, openNode } from "../opening.ts";
import { checkLink } from "../links.ts";
import type { Fid } from "../../fid.ts";
import { type Attr, type Change, type MaybePromise, then } from "../../file_server.ts";
import { Open, openFlags } from "../../modes.ts";
import type { NinePFuseRules } from "../../ninepfuse_rules.ts";
import type { Session, SessionRequest } from "../../session.ts";
import { noteRead, noteTruncated, writeAppending } from "./appends.ts";
import {
  createOrRetry,
  noteCreated,
  noteWalked,
  openToRead,
  openToWrite,
  statInode,
} from "./changed_files.ts";
import { checkNoFailedSave, noteSaving, watchSave } from "./failed_saves.ts";
import { measure } from "./generated_files.ts";
import { checkNotGitLink, checkReplacesNoGitLink } from "./git_links.ts";
import { inodes } from "./kernel_inode.ts";
import { direntRoom, notePage, takePause } from "./listings.ts";
import { openUnlessLocked } from "./locked_files.ts";
import { checkFolderWritable, checkTruncatable, checkWritable } from "./read_only_files.ts";
import { checkOpenable } from "./special_files.ts";
import { mayBeContinued, readPiece } from "./split_reads.ts";

/** With this msize, 9pfuse has the kernel cut writes into pages. */
const UNCHANGED_BUILD = { msize: 8192, writeBytes: 4096 };

/** The rules for one session. `NinePFuseRules` describes each method. */
export class NinePFuse implements NinePFuseRules<SessionRequest> {
  readonly #session: Session;
  readonly hasMaxRead: boolean;
  /** Whether the node checks the permission bits: see read_only_files.ts. */
  readonly #checksModes: boolean;

  /** The rules for the sender of a Tattach, if that is 9pfuse. */
  static recognize(session: Session, uname: string, aname: string): NinePFuse | undefined {
    if (session.dialect !== "9P2000") return undefined;
    const hasMaxRead = aname.endsWith(MAX_READ_SUFFIX);
    return hasMaxRead || is9pfuse(session.msize, uname)
      ? new NinePFuse(session, hasMaxRead, uname)
      : undefined;
  }

  private constructor(session: Session, hasMaxRead: boolean, uname: string) {
    this.#session = session;
    this.hasMaxRead = hasMaxRead;
    this.#checksModes = hasMaxRead && uname !== "root";
  }

  errorText(errno: number): string {
    return ninePFuseErrorText(errno, this.hasMaxRead);
  }

  walked(fid: Fid, original: Fid | undefined): void {
    noteWalked(this.#session, fid, original);
  }

  stat(fid: Fid, request: SessionRequest, stat: () => MaybePromise<Attr>): MaybePromise<Attr> {
    return statInode(fid, request, stat);
  }

  open(
    number: number,
    fid: Fid,
    mode: number,
    request: SessionRequest,
    open: () => MaybePromise<Body<"Ropen">>,
  ): MaybePromise<Body<"Ropen">> {
    const session = this.#session;
    const flags = openFlags(mode, "9P2000");
    checkOpenable(session, fid);
    if (flags & O.TRUNC) noteTruncated(session, fid);
    const check = flags & O.TRUNC ? checkTruncatable : checkWritable;
    const openIfWritable = () =>
      then(
        this.#checksModes ? check(fid, request) : undefined,
        () => openUnlessLocked(fid, flags, request, open, openOther),
      );
    const openOther = async (node: unknown) => {
      // The new file is reached by the target's name, so the fid would no longer stand for its link.
      if (fid.link !== undefined) throw new NineError("ESTALE", "The link's target has just been replaced");
      const opened = await openNode(session.engine, node, flags, request);
      await becomeFile(session, number, fid, opened, false, request);
      return { qid: session.server.qid(node), iounit: session.msize - IOHDRSZ };
    };
    const checked = inodes.has(fid) && fid.link !== undefined
      ? then(checkNotGitLink(fid, "open", request), () => checkLink(fid, request))
      : undefined;
    if (mode !== Open.READ && mode !== Open.EXEC) {
      return then(checked, () => openToWrite(number, fid, flags, request, openIfWritable));
    }
    const opened = then(checked, () => openToRead(number, fid, request, open, openOther));
    // Otherwise the kernel may cache attributes, and would not ask for the new length.
    if (!this.hasMaxRead) return opened;
    return then(opened, (reply) => then(measure(session.fids.get(number), request), () => reply));
  }

  checkFolder(dir: unknown, request: SessionRequest): MaybePromise<void> {
    if (this.#checksModes) return checkFolderWritable(dir, request);
  }

  get creationMask(): number | undefined {
    return this.hasMaxRead ? 0 : undefined;
  }

  create<T>(dir: unknown, name: string, create: () => MaybePromise<T>): MaybePromise<T> {
    return this.hasMaxRead ? createOrRetry(this.#session, dir, name, create) : create();
  }

  created(number: number): void {
    noteCreated(this.#session, number);
    watchSave(this.#session, this.#session.fids.get(number));
  }

  noteRead(fid: Fid): void {
    inodes.get(fid)?.read();
    noteRead(fid);
  }

  read(fid: Fid, offset: number, count: number, request: SessionRequest): Promise<Uint8Array> | undefined {
    const { server } = this.#session;
    this.noteRead(fid);
    if (!this.hasMaxRead || server.qid(fid.node).version !== 0 || !mayBeContinued(fid, count)) {
      return undefined;
    }
    return readPiece(fid, count, request, (bytes) => readLate(server, fid, offset, bytes, request));
  }

  isFullWrite(bytes: number): boolean {
    return bytes === UNCHANGED_BUILD.writeBytes && this.#session.msize === UNCHANGED_BUILD.msize;
  }

  write(fid: Fid, offset: number, data: Uint8Array, request: SessionRequest): MaybePromise<number> {
    return this.#watchWrite(fid, offset, () => writeAppending(fid, offset, data, request));
  }

  writeInPlace(fid: Fid, offset: number, data: Uint8Array, request: SessionRequest): MaybePromise<number> {
    const { server } = this.#session;
    return this.#watchWrite(fid, offset, () => server.write!(fid.node, fid.handle, offset, data, request));
  }

  #watchWrite(fid: Fid, offset: number, write: () => MaybePromise<number>): MaybePromise<number> {
    return then(noteSaving(this.#session, fid, "write", write), (count) => {
      inodes.get(fid)?.wrote(offset + count);
      return count;
    });
  }

  sync<T>(fid: Fid, sync: () => T): T {
    return noteSaving(this.#session, fid, "fsync", sync);
  }

  isBeingWritten({ node }: Fid): boolean {
    return this.#session.engine.hasWriter(this.#session.server.qid(node).path);
  }

  checkChange(fid: Fid, { size }: Change, request: SessionRequest): MaybePromise<void> {
    if (size === 0) noteTruncated(this.#session, fid);
    if (size !== undefined && this.#checksModes) return checkTruncatable(fid, request);
  }

  rename(
    fid: Fid,
    name: string,
    request: SessionRequest,
    rename: () => MaybePromise<void>,
  ): MaybePromise<void> {
    return recover(() => then(checkReplacesNoGitLink(fid, name, request), rename), (thrown) => {
      // 9pfuse reads both as EINVAL, for which mv would speak of moving a folder into itself.
      const isRefusedText = errnoOf(thrown) === Errno.EINVAL || errnoOf(thrown) === Errno.EILSEQ;
      throw isRefusedText ? new NineError("EPERM", reasonOf(thrown)) : thrown;
    });
  }

  checkRemoval(fid: Fid, request: SessionRequest): MaybePromise<void> {
    checkNoFailedSave(this.#session, fid);
    return then(
      checkNotGitLink(fid, "remove", request),
      () => this.checkFolder(this.#session.server.parent(fid.named), request),
    );
  }

  listingRoom(): ((name: string) => boolean) | undefined {
    return this.hasMaxRead ? direntRoom() : undefined;
  }

  listed(fid: Fid): void {
    if (this.hasMaxRead) notePage(fid);
  }

  pausesListing(fid: Fid, offset: number): boolean {
    return takePause(fid, offset);
  }
}
