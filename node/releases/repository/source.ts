import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";

/** The files of a repository. Nothing that it returns is trusted. */
export interface RepositorySource {
  /** For messages. */
  readonly label: string;
  /** A piece dies when the next is asked for. Throws ENOENT for a missing file. */
  read(path: string, signal?: AbortSignal): AsyncIterable<Uint8Array>;
}

/** A repository that can be published to. Missing folders are made. */
export interface RepositoryStore extends RepositorySource {
  /** Not atomic. The file is durable at the latest when a later `replace` has resolved. */
  write(path: string, pieces: AsyncIterable<Uint8Array>): Promise<void>;
  /** Atomic and durable. */
  replace(path: string, contents: Uint8Array | string): Promise<void>;
  /** Does nothing for a missing file. */
  remove(path: string): Promise<void>;
}

/** Throws EFBIG beyond `bytesMax`, which stops a source that sends without end. */
export async function readWhole(
  source: RepositorySource,
  path: string,
  bytesMax: number,
  signal?: AbortSignal,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const piece of source.read(path, signal)) {
    size += piece.length;
    if (size > bytesMax) {
      throw new NineError("EFBIG", `${path} of ${source.label} has more than the ${bytesMax} bytes allowed`);
    }
    parts.push(piece.slice());
  }
  return concatenate(parts);
}
