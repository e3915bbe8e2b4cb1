import {
  type MaybePromise,
  MESSAGES_XATTR,
  NineError,
  O,
  READS_XATTR,
  type RequestContext,
  S,
  then,
} from "../../9p/mod.ts";

/** A control file's operations. Leave out those it lacks: its permission bits follow from that. */
export interface CtlFile {
  /** The whole text as it is at open. */
  text?(call: RequestContext): MaybePromise<string>;
  /** Takes one line that was written, without its newline; throw NineError("EINVAL", …) for one that is wrong. */
  command?(line: string, call: RequestContext): MaybePromise<void>;
  /** Takes a line as a question, in place of `command`. The reads of that open file get the answer, whatever their offsets. */
  answer?(line: string, call: RequestContext): MaybePromise<string>;
  /** Opens one reader of an endless file. */
  stream?(call: RequestContext): Stream;
  /** The lines that are written go to the `command` of that open file's stream. */
  readonly isDialogue?: boolean;
  /** The most that one write may have; absent: 8 KiB. */
  readonly lineBytesMax?: number;
  /** Divides a write into commands, for a file whose commands may contain newlines. */
  readonly splitLines?: (text: string) => string[];
  /** Permission bits; absent: 0444, 0200 or 0644 as the functions above say. */
  readonly mode?: number;
  /** For a file beside another server's: it vanishes with its directory, so removing it succeeds and does nothing. */
  readonly goesAlong?: boolean;
  /** False for a file whose reads block, so that `grep -r` ends. Not supported beside another server's files. */
  readonly isListed?: boolean;
}

/** One reader of a file that goes on for ever. */
export interface Stream {
  /** The next bytes, at most `max`; later where there are none yet. Must end soon after the signal is aborted. */
  read(max: number, signal: AbortSignal): MaybePromise<Uint8Array>;
  /** Takes a line, in a file with `isDialogue`. */
  command?(line: string, call: RequestContext): MaybePromise<void>;
  close(): void;
}

/** An open control file. */
export interface CtlHandle {
  /** The data for reads: the text at open, or the rest of the last answer. */
  bytes: Uint8Array;
  readonly stream: Stream | undefined;
  readonly isAnswer?: boolean;
}

const LINE_BYTES_MAX = 8192;
const utf8 = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

export function ctlMode(file: CtlFile): number {
  const reads = file.text || file.stream || file.answer ? 0o444 : 0;
  const writes = file.command || file.answer || file.isDialogue ? 0o200 : 0;
  return S.IFREG | (file.mode ?? reads | writes);
}

/** The attributes of control files; undefined for other names. */
export function ctlXattr(file: CtlFile, name: string): Uint8Array | undefined {
  if (name === MESSAGES_XATTR) return new Uint8Array();
  if (name !== READS_XATTR) return undefined;
  return utf8.encode(!file.stream ? "finite" : file.isDialogue || file.command ? "stream" : "waiting");
}

export function openCtl(
  file: CtlFile,
  name: string,
  flags: number,
  call: RequestContext,
): MaybePromise<CtlHandle> {
  if (file.answer) return { bytes: new Uint8Array(), stream: undefined, isAnswer: true };
  if (file.isDialogue) return { bytes: new Uint8Array(), stream: file.stream!(call) };
  const access = flags & O.ACCMODE;
  if (access !== O.WRONLY && !file.text && !file.stream) {
    throw new NineError("EACCES", `${name} is write-only`);
  }
  if (access !== O.RDONLY && !file.command) throw new NineError("EACCES", `${name} is read-only`);
  if (file.stream && access !== O.WRONLY) return { bytes: new Uint8Array(), stream: file.stream(call) };
  const text = access === O.WRONLY ? "" : file.text?.(call) ?? "";
  return then(text, (text) => ({ bytes: utf8.encode(text), stream: undefined }));
}

export function readCtl(
  handle: CtlHandle,
  offset: number,
  into: Uint8Array,
  call: RequestContext,
): number | Promise<Uint8Array> {
  const { bytes, stream, isAnswer } = handle;
  if (stream) {
    const next = stream.read(into.byteLength, call.signal);
    if (next instanceof Promise) return next;
    into.set(next);
    return next.byteLength;
  }
  const part = bytes.subarray(isAnswer ? 0 : Math.min(offset, bytes.byteLength)).subarray(0, into.byteLength);
  into.set(part);
  if (isAnswer) handle.bytes = bytes.subarray(part.byteLength);
  return part.byteLength;
}

export function writeCtl(
  file: CtlFile,
  name: string,
  handle: CtlHandle,
  data: Uint8Array,
  call: RequestContext,
): MaybePromise<number> {
  const { lineBytesMax = LINE_BYTES_MAX } = file;
  if (data.byteLength > lineBytesMax) {
    throw new NineError(
      "EMSGSIZE",
      `${data.byteLength} bytes at once to ${name}; the limit is ${lineBytesMax}`,
    );
  }
  const count = data.byteLength;
  const text = textOf(data, name);
  const lines = (file.splitLines?.(text) ?? text.split("\n")).filter((line) => line.trim() !== "");
  const take = (line: string) =>
    file.answer
      ? then(file.answer(line, call), (text) => void (handle.bytes = utf8.encode(text)))
      : (file.isDialogue ? handle.stream! : file).command!(line, call);
  return then(inOrder(lines, take), () => count);
}

function textOf(data: Uint8Array, name: string): string {
  try {
    return decoder.decode(data);
  } catch {
    throw new NineError("EILSEQ", `The text written to ${name} is not UTF-8`);
  }
}

/** Does one after the other; the first failure ends it. */
function inOrder(lines: readonly string[], act: (line: string) => MaybePromise<void>): MaybePromise<void> {
  return lines.reduce<MaybePromise<void>>((before, line) => then(before, () => act(line)), undefined);
}
