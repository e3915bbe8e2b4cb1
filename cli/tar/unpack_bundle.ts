import { dirname } from "node:path";
import { NineError } from "../../os/mod.ts";
import { BYTES_MAX, FILE_PATH, FILES_MAX } from "../../node/releases/manifest/mod.ts";
import { decompressed, TarReader } from "./mod.ts";

const PIECE_BYTES = 256 * 1024;

/** Unpacks the folder lux9/ of an archive into an empty folder. It makes only regular files, so no path leads out of it. */
export async function unpackBundle(archive: string, folder: string, signal?: AbortSignal): Promise<void> {
  using file = await Deno.open(archive);
  const reader = new TarReader(await decompressed(file));
  const buffer = new Uint8Array(PIECE_BYTES);
  let members = 0;
  let bytes = 0;
  for (let member; (member = await reader.next());) {
    if ("refused" in member) throw refused(member.path, member.refused);
    const { kind, path, mode, size, target, sparse } = member;
    if (++members > FILES_MAX || (bytes += size) > BYTES_MAX) {
      throw new NineError("EFBIG", `It has more than ${FILES_MAX} members or ${BYTES_MAX} bytes`);
    }
    if (kind === "directory") continue;
    if (kind !== "file" && kind !== "link" || sparse) throw refused(path, "a release has only regular files");
    const placed = `${folder}/${inside(path)}`;
    await Deno.mkdir(dirname(placed), { recursive: true });
    if (kind === "link") {
      await Deno.link(`${folder}/${inside(target)}`, placed);
      continue;
    }
    using made = await Deno.open(placed, { write: true, createNew: true, mode: mode & 0o100 | 0o600 });
    for (let count; (count = await reader.read(buffer));) {
      signal?.throwIfAborted();
      for (let done = 0; done < count;) done += await made.write(buffer.subarray(done, count));
    }
  }
}

function inside(path: string): string {
  const { data } = FILE_PATH.safeParse(/^(?:\.\/)?lux9\/(.*)$/s.exec(path)?.[1]);
  if (data === undefined) throw refused(path, "a bundle has all its files in the folder lux9");
  return data;
}

function refused(path: string, reason: string): NineError {
  return new NineError("EINVAL", `Its member ${JSON.stringify(path.slice(0, 200))} is refused: ${reason}`);
}
