import type { Attr, Call, Later, Principal, Qid } from "../../9p/mod.ts";
import { pathOfText, plainAttr, Qt, S } from "../../9p/mod.ts";

/** A computed file's attributes. */
export interface Look {
  /** Exact once it was evaluated for its present inputs; else 0, with version 0 (rule R20). */
  readonly size: number;
  readonly version: number;
  /** Seconds since 1970, where it is known. */
  readonly mtimeSec: number | undefined;
}

/** An open computed file: all reads of it belong together, whatever becomes of its inputs. */
export interface Opened {
  look(): Look;
  /** At once where the bytes are there. 0 at the end. */
  read(offset: number, into: Uint8Array, call: Call): number | Promise<Uint8Array>;
  close(): void;
}

/** An open `/x/PIPELINE/@stdin`: writes are the input, and the first read ends it and starts the run. */
export interface Pipe extends Opened {
  write(offset: number, data: Uint8Array): number;
}

export const STDIN_NAME = "@stdin";

/** A file that is computed when it is read. */
export interface Computed {
  /** Never fails, and takes no longer than a listing may. */
  look(call: Call): Later<Look>;
  open(call: Call): Later<Opened>;
  /** How its contents come about, for people. */
  explain(call: Call): Promise<unknown>;
  /** Warnings about its contents, a line each. */
  notes?(call: Call): Promise<readonly string[]>;
}

/** Attributes of a computed file: read-only, with the owner of its source file. */
export function computedAttr(qid: Qid, from: Attr, look: Look): Attr {
  const mtimeSec = look.mtimeSec ?? from.mtimeSec;
  return {
    ...plainAttr(qid, S.IFREG | (from.mode & 0o444), from.uid as Principal, from.gid as Principal, mtimeSec),
    size: look.size,
    blocks: Math.ceil(look.size / 512),
  };
}

/**
 * A stable qid.path for a file computed from `from`, lower than those of stored files. `cp -r` copies a
 * folder in this order, and must reach the output before it has copied the recipe.
 */
export function computedPath(from: Qid["path"], salt: string): number {
  return pathOfText(`${salt}\0${from}`) % 2 ** 52;
}

export function computedQid(path: number, { version }: Look): Qid {
  return { type: Qt.FILE, version, path };
}

export const UNKNOWN: Look = { size: 0, version: 0, mtimeSec: undefined };
