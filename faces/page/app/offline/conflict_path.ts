const NAME_BYTES_MAX = 255;

/** A path beside `path` that the node lists as a conflict. `id` has at least 16 hexadecimal digits. */
export function conflictPath(path: string, id: string): string {
  const suffix = `.conflict-${id.slice(0, 8)}-${id.slice(8, 16)}`;
  const start = path.lastIndexOf("/") + 1;
  const { read } = new TextEncoder().encodeInto(
    path.slice(start),
    new Uint8Array(NAME_BYTES_MAX - suffix.length),
  );
  return path.slice(0, start + read) + suffix;
}
