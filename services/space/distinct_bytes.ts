import { closeSync, constants, openSync, readSync } from "node:fs";
import { crc32, deflateRawSync } from "node:zlib";
import { Slice } from "../../lib/async/turns.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { Cutter, gearTable } from "../../state/chunks/mod.ts";
import type { DiskSpace } from "./disk_space.ts";
import type { LocalFile } from "./local_files.ts";

const SAMPLE_BYTES = 4096;
const READ_BYTES = 1024 * 1024;
/** After reading so much, photos, films and music are judged by samples. */
export const EXACT_BYTES = 256 * 1024 * 1024;
/** Bounds the time. Contents beyond it stay in doubt. */
const READ_BYTES_MAX = 32 * 1024 ** 3;
const SUMS_MAX = 4_000_000;
const SLICE_MS = 50;
/** Two such files share contents only if one is a copy of the other, perhaps with other tags at its start or end. */
export const MEDIA =
  /\.(jpe?g|heic|avif|webp|png|cr[23]|nef|arw|raf|orf|rw2|dng|mp[34]|m4[av]|mov|mkv|avi|mts|webm|flac|ogg|opus)$/i;

export interface DistinctOptions {
  /** The kind of the disk that would store the files. */
  readonly kind: DiskSpace["kind"];
  /** Counting ends once it is clear whether the result exceeds this. */
  readonly enoughBytes: number;
  /** For tests. */
  readonly exactBytes?: number;
  onProgress?(readBytes: number): void;
}

/**
 * A lower bound for the space that files take in a volume or vault. These store equal chunks once and no runs of zeros,
 * so only reading the files tells. It is therefore called only when their sizes say that they do not fit.
 */
export async function distinctBytes(files: readonly LocalFile[], options: DistinctOptions): Promise<number> {
  if (options.kind === "unknown") return 0;
  const count = new DistinctCount(options);
  let leftBytes = files.reduce((sum, { size }) => sum + size, 0);
  for (const file of files) {
    if (count.isOver || count.bytes + leftBytes <= options.enoughBytes) break;
    await ignoreErrno(["ENOENT", "EACCES", "EPERM", "EIO", "EISDIR"], count.add(file));
    leftBytes -= file.size;
  }
  return count.bytes;
}

class DistinctCount {
  bytes = 0;
  #readBytes = 0;
  /** The checksums of chunks and samples. A collision only lowers the count. */
  readonly #sums = new Set<number>();
  readonly #sampleSums = new Set<number>();
  readonly #gear = gearTable(new Uint8Array(32));
  readonly #buffer = new Uint8Array(READ_BYTES);
  readonly #slice = new Slice(SLICE_MS);

  constructor(readonly options: DistinctOptions) {}

  get isOver(): boolean {
    return this.bytes > this.options.enoughBytes || this.#readBytes > READ_BYTES_MAX ||
      this.#sums.size + this.#sampleSums.size > SUMS_MAX;
  }

  async add({ path, size, allocatedBytes }: LocalFile): Promise<void> {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const isMedia = MEDIA.test(path) && size > 4 * SAMPLE_BYTES;
      const isUnique = isMedia && this.#hasNewSamples(fd, size);
      if (!isMedia || this.#readBytes < (this.options.exactBytes ?? EXACT_BYTES)) {
        await this.#addChunks(fd, allocatedBytes);
      } else if (isUnique) this.bytes += allocatedBytes;
    } finally {
      closeSync(fd);
    }
    await this.#slice.yieldIfDue();
  }

  /** The samples are away from the very ends, where headers and padding can be equal in different files. */
  #hasNewSamples(fd: number, size: number): boolean {
    const margin = size > 3 * READ_BYTES ? READ_BYTES : SAMPLE_BYTES;
    const samples = [margin, size - margin - SAMPLE_BYTES].filter((offset) => {
      const sample = this.#buffer.subarray(0, readSync(fd, this.#buffer, 0, SAMPLE_BYTES, offset));
      return sample.some(Boolean) && this.#takesSpace(sample, this.#sampleSums);
    });
    return samples.length === 2;
  }

  /** Reads no more than is allocated, since the holes of a sparse file can be of any size. */
  async #addChunks(fd: number, allocatedBytes: number): Promise<void> {
    const cutter = new Cutter(this.#gear, {
      data: (chunk) => {
        if (this.#takesSpace(chunk, this.#sums)) this.bytes += chunk.length;
      },
      hole() {},
    });
    for (let offset = 0; offset < allocatedBytes && !this.isOver;) {
      const count = readSync(fd, this.#buffer, 0, READ_BYTES, offset);
      if (count === 0) break;
      cutter.write(this.#buffer.subarray(0, count));
      offset += count;
      this.#readBytes += count;
      this.options.onProgress?.(this.#readBytes);
      await this.#slice.yieldIfDue();
    }
    cutter.finish();
  }

  #takesSpace(bytes: Uint8Array, seen: Set<number>): boolean {
    const sum = crc32(bytes) | 0;
    if (seen.has(sum)) return false;
    seen.add(sum);
    return this.options.kind === "plain" || deflateRawSync(bytes, { level: 1 }).length > 0.95 * bytes.length;
  }
}
