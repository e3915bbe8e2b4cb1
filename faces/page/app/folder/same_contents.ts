import { type FileInfo, fileUrl, request } from "../base/api.ts";

const PIECE_BYTES = 4_000_000;
/** Two files on the node have to be downloaded for a comparison. An upload needs no limit, as it would take longer than that. */
const STORED_BYTES_MAX = 64_000_000;

/** Compares a stored file with another, or with an upload. Sizes and times prove nothing, so it reads both. False if it cannot. */
export async function hasSameContents(
  stored: FileInfo,
  other: FileInfo | File,
  signal: AbortSignal,
): Promise<boolean> {
  const isStoredFile = ({ type, etag }: FileInfo) => type === "file" && etag !== undefined;
  if (!isStoredFile(stored) || stored.size !== other.size) return false;
  if (!(other instanceof File) && (!isStoredFile(other) || other.size > STORED_BYTES_MAX)) return false;
  try {
    for (let start = 0; start < stored.size; start += PIECE_BYTES) {
      const end = Math.min(start + PIECE_BYTES, stored.size);
      const [one, two] = await Promise.all(
        [stored, other].map((file) => readPiece(file, start, end, signal)),
      );
      if (one.length !== two.length || one.some((byte, i) => byte !== two[i])) return false;
    }
    return true;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}

async function readPiece(
  file: FileInfo | File,
  start: number,
  end: number,
  signal: AbortSignal,
): Promise<Uint8Array> {
  if (file instanceof File) return new Uint8Array(await file.slice(start, end).arrayBuffer());
  const headers = { Range: `bytes=${start}-${end - 1}`, "If-Match": file.etag! };
  // A file that is kept only in a vault is not fetched for this.
  const response = await request(`${fileUrl(file.path)}?fetch=false`, { headers, signal });
  return new Uint8Array(await response.arrayBuffer());
}
