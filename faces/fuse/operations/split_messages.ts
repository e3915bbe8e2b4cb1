/**
 * stdio cuts a long text into write calls of whole buffers: bash's echo of 9,001 bytes makes one of 8,192 and one of 809. In a
 * file of messages such pieces are joined again. Calls that a program makes on a descriptor of its own stay as they are.
 */
import { mayTakeMessages, MESSAGE_BYTES_MAX } from "../../../9p/client_only.ts";
import { MESSAGES_XATTR, NineError, type RequestContext } from "../../../9p/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { isOutputOf, programOf } from "../kernel/caller.ts";
import type { Request } from "../kernel/request.ts";
import type { OpenFile } from "../open_file.ts";

/** The buffers of glibc are multiples of this. */
const BUFFER_BYTES = 1024;
const NEWLINE = 0x0a;

/** Whether `joinPiece` has to look at a write. */
export function mayBePiece(file: OpenFile, data: Uint8Array): boolean {
  return file.pieces !== undefined ||
    file.takesMessages !== false && isCut(data) && !file.stream && mayTakeMessages(file.inode.attr.qid);
}

/** Keeps a piece, and sends the message after its last one. False if the write is a whole message, or the file takes none. */
export async function joinPiece(file: OpenFile, data: Uint8Array, request: Request): Promise<boolean> {
  const { server, node, inode } = file;
  const { pid } = request.header;
  if (!file.pieces?.has(pid)) {
    // The user of dd has chosen its blocks.
    if (!isCut(data) || !isOutputOf(pid, inode.attr.qid.path) || programOf(pid) === "dd") return false;
    file.takesMessages ??= await Promise.try(() => server.getxattr!(node, MESSAGES_XATTR, request)).then(
      () => true,
      () => false,
    );
    if (!file.takesMessages) return false;
  }
  const pieces = file.pieces ??= new Map();
  const before = pieces.get(pid) ?? new Uint8Array();
  const isTooLong = before === "refused" || before.length + data.length > MESSAGE_BYTES_MAX;
  // stdio sends the rest of a text after an error.
  pieces.set(pid, isTooLong ? "refused" : concatenate([before, data]).slice());
  if (!isCut(data)) await sendPieces(file, pid, request);
  if (isTooLong) throw new NineError("EMSGSIZE", `A message has at most ${MESSAGE_BYTES_MAX} bytes`);
  return true;
}

/** Ends a thread's message. A text of whole buffers ends only at close or fsync. */
export async function sendPieces(file: OpenFile, pid: number, call: RequestContext): Promise<void> {
  const message = file.pieces?.get(pid);
  file.pieces?.delete(pid);
  if (message instanceof Uint8Array) await file.server.write!(file.node, file.handle, 0, message, call);
}

function isCut(data: Uint8Array): boolean {
  return data.length % BUFFER_BYTES === 0 && data.at(-1) !== NEWLINE;
}
