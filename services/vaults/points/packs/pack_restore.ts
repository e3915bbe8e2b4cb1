import { Buffer } from "node:buffer";
import { Slots } from "../../../../lib/async/slots.ts";
import { NineError } from "../../../../os/mod.ts";
import { type Descriptor, ID_BYTES } from "../../../../state/chunks/mod.ts";
import { idOfKey, keyOf } from "../../objects/stored_chunks.ts";
import { ContentsLost } from "../file_contents.ts";
import type { RestorePoints } from "../restore_points.ts";
import { releaseFolder } from "./held_folder.ts";
import { PackWorkers, WORKERS_MAX } from "./pack_workers.ts";
import { PartFile } from "./part_file.ts";
import { type Piece, type PlannedFile, planRound, type Round, type Span } from "./plan_round.ts";
import { type JobFile, PIECE } from "./write_pack.ts";

/** More would not fill a link any better, and each would take longer on a slow one. */
const FETCHES_MAX = 4;

export interface PackRestoreOptions {
  /** Whether there is enough work to start Workers for. */
  readonly isLarge: boolean;
  readonly signal: AbortSignal;
  /** For tests: the size of a round. */
  readonly piecesMax?: number;
  /** Whether every further file would fail too. */
  isFatal(thrown: unknown): boolean;
  onBytes(bytes: number): void;
}

/** Writes the regular files of a restore. */
export class PackRestore implements Disposable {
  readonly #workers: PackWorkers;
  readonly #fetches = new Slots(FETCHES_MAX);
  #files: PlannedFile[] = [];
  #waiting: Span[] = [];

  constructor(readonly points: RestorePoints, readonly options: PackRestoreOptions) {
    this.#workers = new PackWorkers(options.isLarge ? WORKERS_MAX : 0);
  }

  /** Plans a file whose folder exists. With `mayBeBegun`, it looks for the part of an interrupted restore. */
  add(
    { path, target, rights }: Pick<PlannedFile, "path" | "target" | "rights">,
    { id, depth, size }: Descriptor,
    mayBeBegun: boolean,
  ): void {
    const file: PlannedFile = {
      path,
      target,
      size,
      rights,
      inode: undefined,
      begunBytes: 0,
      bytesLeft: id ? size : 0,
      error: undefined,
      state: "open",
    };
    using left = mayBeBegun ? PartFile.left(target) : undefined;
    if (left) {
      file.inode = left.inode;
      if (!id || left.size > size) left.resize(id ? size : 0);
      file.begunBytes = left.size;
    }
    this.#files.push(file);
    if (id) this.#waiting.push({ file, at: 0, size, depth, key: keyOf(id) });
    else this.options.onBytes(size);
  }

  /**
   * Writes the planned files, and returns them. Each has failed, is filled or has its name. After a fatal error or an
   * interruption, the parts stay for the next attempt.
   */
  async write(): Promise<PlannedFile[]> {
    const { signal, onBytes, piecesMax } = this.options;
    const waiting = this.#waiting.splice(0).reverse();
    const planning = {
      onSkipped: onBytes,
      fail: (file: PlannedFile, thrown: unknown) => this.#fail(file, thrown),
    };
    while (waiting.length > 0) {
      signal.throwIfAborted();
      await this.#writeRound(await planRound(this.points, waiting, planning, piecesMax));
    }
    const files = this.#files.splice(0);
    for (const file of files) {
      if (file.error instanceof ContentsLost) PartFile.remove(file.target);
      else if (file.state === "open" && file.bytesLeft === 0) this.#finish(file);
    }
    return files;
  }

  [Symbol.dispose](): void {
    releaseFolder();
    this.#workers[Symbol.dispose]();
  }

  async #writeRound({ packs, strays }: Round): Promise<void> {
    const { signal } = this.options;
    let isOver = false;
    // Each Worker has one pack in work, and one on its way.
    const lanes = Array.from({ length: 2 * Math.max(1, this.#workers.count) }, async () => {
      try {
        while (packs.length > 0 && !isOver && !signal.aborted) await this.#writePack(packs.shift()!, strays);
      } catch (thrown) {
        isOver = true;
        throw thrown;
      }
    });
    // No Worker may be ended within a file.
    await Promise.allSettled(lanes);
    await Promise.all(lanes);
    for (const span of strays) {
      signal.throwIfAborted();
      if (span.file.error === undefined) {
        await this.#writeStray(span).catch((thrown) => this.#fail(span.file, thrown));
      }
    }
    signal.throwIfAborted();
  }

  /** Adds the chunks that the pack has lost to `strays`. */
  async #writePack({ pack: { ref }, pieces: all }: Round["packs"][number], strays: Span[]): Promise<void> {
    const { objects } = this.points.vault;
    const free = await this.#fetches.take();
    let sealed: Uint8Array | undefined;
    try {
      sealed = await objects.store.get(ref.name);
    } catch (thrown) {
      for (const { file } of all) this.#fail(file, thrown);
      return;
    } finally {
      free();
    }
    if (sealed === undefined) {
      objects.noteRead(ref.name, "missing");
      for (const piece of all) strays.push(piece);
      return;
    }
    const groups = [...Map.groupBy(all, ({ file }) => file)].filter(([file, own]) =>
      this.#prepare(file, own)
    );
    const pieces = groups.flatMap(([, own]) => own.sort((a, b) => a.at - b.at));
    const files = groups.map(([{ target, inode, size, rights }, own]): JobFile => ({
      target,
      count: own.length,
      inode,
      size,
      rights,
    }));
    const job = { chunkKey: this.points.chunkKey, ref, sealed, files, ...flattened(pieces) };
    const { isAuthentic, unfinished } = await this.#workers.write(job);
    objects.noteRead(ref.name, isAuthentic ? "sound" : "changed");
    const outcomes = new Map(unfinished.map((outcome) => [outcome.index, outcome]));
    let bytes = 0;
    for (const [index, [file, own]] of groups.entries()) {
      const outcome = outcomes.get(index);
      if (outcome === undefined) file.state = "named";
      else if (outcome.isFilled) file.state = "filled";
      file.inode ??= outcome?.inode;
      if (outcome?.error) this.#fail(file, new NineError(outcome.error.errno, outcome.error.reason));
      const damaged = outcome?.damaged.map((i) => pieces[i]) ?? [];
      for (const piece of damaged) strays.push(piece);
      const written = bytesOf(own) - bytesOf(damaged);
      file.bytesLeft -= written;
      bytes += written;
      if (file.state === "open" && file.bytesLeft === 0) this.#finish(file);
    }
    this.options.onBytes(bytes);
  }

  /** Creates the part of a file that other packs write to as well. False if the file has failed. */
  #prepare(file: PlannedFile, own: readonly Piece[]): boolean {
    if (file.error !== undefined) return false;
    if (file.inode !== undefined || bytesOf(own) === file.bytesLeft) return true;
    try {
      this.#open(file).close();
      return true;
    } catch (thrown) {
      this.#fail(file, thrown);
      return false;
    }
  }

  /** The reader of single files finds a chunk in another pack, in a damaged one, or in the log of an old vault. */
  async #writeStray({ file, at, size, key }: Span): Promise<void> {
    const bytes = await this.points.chunk(idOfKey(key));
    if (bytes?.length !== size) throw new ContentsLost();
    using part = this.#open(file);
    part.write(bytes, at);
    part.close();
    file.bytesLeft -= size;
    this.options.onBytes(size);
  }

  #finish(file: PlannedFile): void {
    if (file.error !== undefined) return;
    try {
      using part = this.#open(file);
      if (part.size !== file.size) part.resize(file.size);
      file.state = part.finish(file.rights) ? "named" : "filled";
    } catch (thrown) {
      this.#fail(file, thrown);
    }
  }

  #open(file: PlannedFile): PartFile {
    if (file.inode !== undefined) return PartFile.open(file.target, file.inode);
    const part = PartFile.create(file.target);
    file.inode = part.inode;
    return part;
  }

  #fail(file: PlannedFile, thrown: unknown): void {
    if (this.options.signal.aborted || this.options.isFatal(thrown)) throw thrown;
    file.error ??= thrown;
  }
}

function bytesOf(spans: readonly Span[]): number {
  return spans.reduce((sum, { size }) => sum + size, 0);
}

function flattened(all: readonly Piece[]): { pieces: Float64Array; ids: Uint8Array } {
  const pieces = new Float64Array(all.length * PIECE.fields);
  const ids = Buffer.alloc(all.length * ID_BYTES);
  for (const [i, { offset, length, plainLength, at, key }] of all.entries()) {
    pieces.set([offset, length, plainLength, at], i * PIECE.fields);
    ids.write(key, i * ID_BYTES, "latin1");
  }
  return { pieces, ids };
}
