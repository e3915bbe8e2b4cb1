/** Opens one pack, checks its chunks, and writes them to their places in the restored files. It runs in a Worker, unless the restore is small. */
import { freeNow } from "../../../../lib/free_now.ts";
import { errnoOf, reasonOf } from "../../../../os/mod.ts";
import { chunkIds, ID_BYTES, type IdOf, isSameId } from "../../../../state/chunks/mod.ts";
import { expandChunk, freeFrame } from "../../format/compression.ts";
import { unsealAsItIs } from "../../format/seal.ts";
import type { Ref } from "../../head/mod.ts";
import { releaseFolder } from "./held_folder.ts";
import { PartFile, type PlainRights } from "./part_file.ts";

/** The numbers of one piece in `PackJob.pieces`. `plainLength` is 0 unless the chunk is compressed. */
export const PIECE = { packAt: 0, length: 1, plainLength: 2, fileAt: 3, fields: 4 } as const;

export interface PackJob {
  readonly chunkKey: Uint8Array;
  readonly ref: Ref;
  readonly sealed: Uint8Array;
  readonly files: readonly JobFile[];
  /** File by file, and in each file by offset. Flat, since a message copies an array of objects slowly. */
  readonly pieces: Float64Array;
  readonly ids: Uint8Array;
}

export interface JobFile {
  readonly target: string;
  /** The number of its pieces in this job. */
  readonly count: number;
  /** Of its part, if that exists. Otherwise this pack has the whole file. */
  readonly inode: number | undefined;
  readonly size: number;
  readonly rights: PlainRights | undefined;
}

/** A file that the job has not given its name. */
export interface Unfinished {
  /** Its index in the job. */
  readonly index: number;
  inode?: number;
  /** Its part is complete, and lacks only its attributes or its name. */
  isFilled?: boolean;
  /** The indexes of the pieces whose chunks are damaged. */
  readonly damaged: number[];
  error?: { readonly errno: number; readonly reason: string };
}

export interface PackResult {
  readonly isAuthentic: boolean;
  readonly unfinished: readonly Unfinished[];
}

/** Neighbouring chunks are written together. */
const run = new Uint8Array(1024 * 1024);

/** The ids prove each chunk, so a pack that fails its authentication still gives those that are whole. */
export function writePack(job: PackJob): PackResult {
  const { bytes, isAuthentic } = unsealAsItIs(job.ref, job.sealed);
  const chunks = new PackChunks(job, bytes);
  const unfinished: Unfinished[] = [];
  let first = 0;
  for (const [index, file] of job.files.entries()) {
    const outcome: Unfinished = { index, inode: file.inode, damaged: [] };
    try {
      if (!writeFile(file, first, chunks, outcome)) unfinished.push(outcome);
    } catch (thrown) {
      unfinished.push({ ...outcome, error: { errno: errnoOf(thrown), reason: reasonOf(thrown) } });
    }
    first += file.count;
  }
  releaseFolder();
  freeNow(job.sealed);
  return { isAuthentic, unfinished };
}

/** Returns whether the file is complete and has its name. */
function writeFile(file: JobFile, first: number, chunks: PackChunks, outcome: Unfinished): boolean {
  using part = file.inode === undefined
    ? PartFile.create(file.target)
    : PartFile.open(file.target, file.inode);
  let start = 0;
  let filled = 0;
  for (let i = first; i < first + file.count; i++) {
    const chunk = chunks.get(i);
    if (chunk === undefined) {
      outcome.damaged.push(i);
      continue;
    }
    const at = chunks.job.pieces[i * PIECE.fields + PIECE.fileAt];
    if (at !== start + filled || filled + chunk.length > run.length) {
      part.write(run.subarray(0, filled), start);
      start = at;
      filled = 0;
    }
    run.set(chunk, filled);
    filled += chunk.length;
    chunks.free(chunk);
  }
  part.write(run.subarray(0, filled), start);
  if (file.inode !== undefined) {
    part.close();
    return false;
  }
  // A file that ends with a hole is left to the caller too.
  outcome.isFilled = outcome.damaged.length === 0 && start + filled === file.size;
  if (!outcome.isFilled) outcome.inode = part.inode;
  return part.finish(outcome.isFilled ? file.rights : undefined);
}

class PackChunks {
  readonly #idOf: IdOf;

  constructor(readonly job: PackJob, readonly pack: Uint8Array) {
    this.#idOf = chunkIds(job.chunkKey);
  }

  /** Undefined if the piece's chunk is damaged. */
  get(piece: number): Uint8Array | undefined {
    const { pieces, ids } = this.job;
    const row = piece * PIECE.fields;
    const at = pieces[row + PIECE.packAt];
    const stored = this.pack.subarray(at, at + pieces[row + PIECE.length]);
    const chunk = expandChunk(stored, pieces[row + PIECE.plainLength] || undefined);
    const id = ids.subarray(piece * ID_BYTES, (piece + 1) * ID_BYTES);
    return chunk && isSameId(this.#idOf(chunk), id) ? chunk : undefined;
  }

  free(chunk: Uint8Array): void {
    if (chunk.buffer !== this.pack.buffer) freeFrame(chunk);
  }
}
