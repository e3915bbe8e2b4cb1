/** The parts and numbers of Automerge's binary format (https://automerge.org/automerge-binary-format-spec/). */
import { inflateRawSync } from "node:zlib";
import { NineError } from "lux9";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Heads } from "./engine.ts";
import { sha256 } from "./ids.ts";

export const Type = { DOCUMENT: 0, CHANGE: 1, DEFLATED_CHANGE: 2 } as const;
const MAGIC = "856f4a83";
const INFLATED_BYTES_MAX = 32 << 20;

export function nextPart(file: Reader): { type: number; hash: string; body: Reader } {
  if (file.take(4).toHex() !== MAGIC) throw invalid("is not in Automerge's format");
  const checksum = file.take(4).toHex();
  const [stored] = file.take(1);
  if (stored > Type.DEFLATED_CHANGE) throw invalid(`has a part of the unknown type ${stored}`);
  const body = stored === Type.DEFLATED_CHANGE ? inflate(file.sized()) : file.sized();
  const type = Math.min(stored, Type.CHANGE);
  const header = [type];
  for (let rest = body.length; header.length === 1 || rest > 0; rest >>= 7) {
    header.push(rest > 127 ? rest | 128 : rest);
  }
  const hash = sha256(concatenate([Uint8Array.from(header), body])).toHex();
  if (!hash.startsWith(checksum)) throw invalid("has a wrong checksum");
  return { type, hash, body: new Reader(body) };
}

export function inflate(bytes: Uint8Array): Uint8Array {
  try {
    return inflateRawSync(bytes, { maxOutputLength: INFLATED_BYTES_MAX });
  } catch {
    throw invalid(`does not decompress to at most ${INFLATED_BYTES_MAX} bytes`);
  }
}

function invalid(fault: string): NineError {
  return new NineError("EINVAL", `The data ${fault}`);
}

export interface Column {
  readonly kind: number;
  readonly length: number;
}

export class Reader {
  at = 0;

  constructor(readonly bytes: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.at === this.bytes.length;
  }

  take(length: number): Uint8Array {
    if (length > this.bytes.length - this.at) throw invalid("is cut short");
    return this.bytes.subarray(this.at, this.at += length);
  }

  /** LEB128. */
  number(isSigned = false): number {
    let value = 0;
    for (let scale = 1; scale < 2 ** 70; scale *= 128) {
      const [byte] = this.take(1);
      value += (byte & 127) * scale;
      if (byte < 128) return isSigned && byte & 64 ? value - scale * 128 : value;
    }
    throw invalid("has a number of more than 64 bits");
  }

  sized(): Uint8Array {
    return this.take(this.number());
  }

  list<T>(read: () => T): T[] {
    const length = this.number();
    if (length > Math.min(this.bytes.length - this.at, 1e6)) throw invalid("is cut short");
    return Array.from({ length }, read);
  }

  hashes(): Heads {
    return this.list(() => this.take(32).toHex());
  }

  columns(): Column[] {
    return this.list(() => ({ kind: this.number(), length: this.number() }));
  }
}
