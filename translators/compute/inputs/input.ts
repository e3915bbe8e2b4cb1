import { createHash } from "node:crypto";
import { type MaybePromise, NineError, type RequestContext, then } from "../../../9p/mod.ts";
import type { About, Result } from "../../cache/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { versionOf } from "../key.ts";
import type { Origin } from "../peers.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";

/** One pinned input of a pipeline. Its bytes have `hash`, and the user who opened it may read it. */
export interface Input {
  /** For messages: a path or a description. */
  readonly path: string;
  /** SHA-256, hex. */
  readonly hash: string;
  /** `hash` is not of the bytes, but of facts that change with them, such as a file's size and times. */
  readonly isStamped?: boolean;
  readonly size: number;
  readonly version: number;
  /** Seconds since 1970 of the last change. */
  readonly mtimeSec: number;
  /** The read bits of its mode, or of the files that it was computed from. Default: all */
  readonly readers?: number;
  /** For a result: its disk space outside the cache. */
  readonly besideBytes?: number;
  /** Of a computed file: what its translators noted. */
  readonly notes?: readonly string[];
  /** Of a computed file: it depends on the date or on secure random bytes. */
  readonly isUnrepeatable?: boolean | undefined;
  readonly origin?: Origin;
  /** Of a stored file: see `stampOf`. */
  readonly stamp?: string;
  /** Set while the contents are on another node, and `hash` is a stamp. It fetches and hashes them, for a run on this node. */
  readonly fetch?: () => Promise<unknown>;
  /** The same object for the further inputs of all runs of one batch. Such inputs are in memory, and are joined only once. */
  readonly batch?: object;
  /** All of it where that is short, else undefined. */
  whole(): MaybePromise<Uint8Array | undefined>;
  /** Fills `into` from `offset` on; 0 at the end. */
  read(offset: number, into: Uint8Array): MaybePromise<number>;
  /** Throws ESTALE if the bytes that were read do not match `hash`. */
  verify(): MaybePromise<void>;
  /** Whether a stored file is surely still as it was opened. It may be asked after `close`, and never fails. */
  isCurrent?(call: RequestContext): MaybePromise<boolean>;
  close(): void;
}

/** The output of a stage that is still running, or has failed, as the input of the next one. */
export interface GrowingInput extends Pick<Input, "read" | "verify" | "close"> {
  /** Stands for the hash in a key, and identifies the whole pipeline up to here. */
  readonly name: string;
  /** The whole output's, once the stage has succeeded. */
  readonly hash: string | undefined;
  /** The stage's error, once it has failed. */
  readonly failure: unknown;
  /** Set if the bytes so far may depend on this. */
  readonly asked: About["asked"];
  /** A stage on the way has granted files, so its output is not determined by its key. */
  readonly hasGrants: boolean;
  /** A stage on the way could give another reader other bytes. */
  readonly mayVary: boolean;
  /** The disk space that the stages on the way take outside the cache. */
  readonly besideBytes: number;
  /** The notes of the stages on the way, for a reader that stops early. */
  readonly notes: readonly string[];
  /** Waits for the stage's end. Throws its failure. */
  wholeHash(): Promise<string>;
}

/** Enough of an input to find a result in the cache. */
export type InputName = Pick<Input, "hash" | "origin" | "size"> & { readonly path?: string };

/** Describes the list of a pipeline's inputs: the ordinary ones, followed by the further ones. */
export interface Labels {
  /** Of the ordinary inputs. Empty if they have no names. */
  readonly names: readonly string[];
  /** One for each further file: `KEY/PATH` for the files of folders, and after those `KEY` for single files. */
  readonly using: readonly string[];
}

/** Inputs up to this size together are handed to a run whole. */
export const SHORT_BYTES = 1024 * 1024;
const PIECE_BYTES = 256 * 1024;

/**
 * The inputs of one evaluation, opened one after the other and closed together, when nobody reads them any more: the
 * evaluation that opened them, or a run that others wait for as well.
 */
export class Inputs {
  readonly list: Input[] = [];
  /** About the files that a glob has left out. */
  readonly notes: string[] = [];
  readonly #aborter = new AbortController();
  readonly #giveUp = () => this.#aborter.abort(UNWANTED);
  #holders = 1;
  /** Whether their run may go to another node even if they are here. */
  isSpread = false;
  labels: Labels | undefined;
  /** Takes the place of the list for a stage that has begun before the previous one has ended. */
  feed: GrowingInput | undefined;
  /** The owners of the inputs in the list, if this is only a selection of theirs. */
  #owners: readonly Inputs[] | undefined;

  /** `asking` is the signal of the request that opens the inputs. It aborts them until `opened` is called. */
  constructor(readonly asking?: AbortSignal) {
    if (asking?.aborted) this.#giveUp();
    else asking?.addEventListener("abort", this.#giveUp, { once: true });
  }

  /** A selection from other inputs, which stay open until it is released. */
  static selected(list: readonly Input[], owners: readonly Inputs[]): Inputs {
    const selection = new Inputs();
    selection.list.push(...list);
    selection.#owners = owners;
    for (const owner of owners) owner.hold();
    return selection;
  }

  /** Aborted when the inputs are no longer wanted. Opening and reading them may block until then. */
  get signal(): AbortSignal {
    return this.#aborter.signal;
  }

  opened(): void {
    this.asking?.removeEventListener("abort", this.#giveUp);
  }

  /** Throws ESTALE if a file has changed under the run. */
  async verify(): Promise<void> {
    const slice = new Slice();
    for (const input of this.feed ? [this.feed] : this.list) {
      const waits = input.verify() ?? slice.yieldIfDue();
      if (waits) await waits;
    }
  }

  hold(): void {
    this.#holders++;
  }

  release(): void {
    if (--this.#holders > 0) return;
    if (this.#owners) return this.#owners.forEach((owner) => owner.release());
    this.opened();
    closeAll(this.list);
    this.feed?.close();
    this.#aborter.abort(UNWANTED);
  }
}

/** There may be thousands, each with a descriptor. */
async function closeAll(inputs: readonly Input[]): Promise<void> {
  const slice = new Slice();
  for (const input of inputs) {
    try {
      input.close();
    } catch { /* Nothing was written, so nothing that could be lost is lost. */ }
    const turn = slice.yieldIfDue();
    if (turn) await turn;
  }
}

/** The error for an abandoned wait. It is shared, as creating an error costs more than ending the wait. */
export const UNWANTED = new NineError("EINTR", "The run was cancelled: nothing reads its result any more");

/** The result of another computation as an input. */
export function resultInput(
  result: Result,
  path: string,
  { mtimeSec, readers, isUnrepeatable }: Pick<Input, "mtimeSec" | "readers" | "isUnrepeatable">,
  notes?: readonly string[],
): Input {
  result.hold();
  return {
    notes,
    readers,
    isUnrepeatable,
    path,
    hash: result.about.hash,
    size: result.size,
    version: versionOf(result.about.hash),
    mtimeSec,
    get besideBytes() {
      return result.besideBytes;
    },
    whole: () => result.bytes,
    read: (offset, into) => result.read(offset, into),
    verify() {
      if (result.isDamaged) {
        throw new NineError("ESTALE", `The cached result ${result.path} was changed: read the file again`);
      }
    },
    close: () => result.release(),
  };
}

/** A recipe's inline text as an input. */
export function textInput(text: string, path: string, mtimeSec: number): Input {
  const bytes = new TextEncoder().encode(text);
  const hash = createHash("sha256").update(bytes).digest("hex");
  return {
    path,
    hash,
    size: bytes.byteLength,
    version: versionOf(hash),
    mtimeSec,
    whole: () => bytes,
    read: (offset, into) => readBytes(bytes, offset, into),
    verify() {},
    close() {},
  };
}

export type Readable = Pick<Input, "size" | "read">;

/** All bytes in pieces, with turns for others between them. A piece is valid until the next is asked for. */
export async function* piecesOf(from: Readable): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(Math.min(from.size, PIECE_BYTES));
  const slice = new Slice();
  for (let at = 0; at < from.size; await slice.yieldIfDue()) {
    const count = await from.read(at, buffer.subarray(0, from.size - at));
    if (count === 0) throw new NineError("EIO", `An input of ${from.size} bytes ended after ${at}`);
    at += count;
    yield buffer.subarray(0, count);
  }
}

/** Keeps one read of many tiny files from holding up other requests. */
const INPUTS_IN_ONE_READ_MAX = 128;

/** Several inputs, one behind the other, as what a module reads from its standard input. */
export interface Concatenated {
  readonly size: number;
  /** All of it where that is short. */
  readonly bytes: Uint8Array | undefined;
  read(offset: number, into: Uint8Array): MaybePromise<number>;
}

/** Enough of an input to join it with others. */
export type Part = Pick<Input, "size" | "whole" | "read">;

export function concatenated(inputs: readonly Part[]): MaybePromise<Concatenated> {
  if (inputs.length === 1) {
    const [input] = inputs;
    return then(input.whole(), (bytes) => ({ size: input.size, bytes, read: input.read.bind(input) }));
  }
  const size = inputs.reduce((sum, input) => sum + input.size, 0);
  const read = (offset: number, into: Uint8Array) => readAcross(inputs, offset, into);
  if (size > SHORT_BYTES) return { size, bytes: undefined, read };
  return then(joined(inputs), (bytes) => ({ size, bytes, read }));
}

/**
 * Reads the input at the offset, and as many whole inputs behind it as fit and are ready. Each read of a module is a
 * round trip to its Worker or process, which costs far more than a small file.
 */
function readAcross(inputs: readonly Part[], offset: number, into: Uint8Array): MaybePromise<number> {
  let first = 0;
  for (; first < inputs.length && offset >= inputs[first].size; first++) offset -= inputs[first].size;
  let filled = 0;
  for (const input of inputs.slice(first, first + INPUTS_IN_ONE_READ_MAX)) {
    if (filled > 0 && input.size > into.length - filled) break;
    if (input.size === 0) continue;
    const count = input.read(offset, into.subarray(filled));
    if (count !== input.size - offset) return then(count, (last) => filled + last);
    filled += count;
    offset = 0;
  }
  return filled;
}

/** Undefined where the bytes of one are not at hand. */
async function joined(inputs: readonly Part[]): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = [];
  const slice = new Slice();
  for (const input of inputs) {
    const part = await input.whole();
    if (!part) return undefined;
    parts.push(part);
    const turn = slice.yieldIfDue();
    if (turn) await turn;
  }
  return concatenate(parts);
}
