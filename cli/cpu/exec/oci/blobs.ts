/** Reads the blobs of an image by their digests. Nothing here is verified. */
import { resolve } from "node:path";
import type { Source } from "../../../../9p/mod.ts";
import { joinPath, NineError } from "../../../../os/mod.ts";
import { decompressed, TarReader } from "../../../tar/mod.ts";
import type { Reference } from "./reference.ts";
import { inRegistry } from "./registry.ts";

/** `from` is the number of bytes to leave out. */
export type Blobs = (digest: string, kind: "manifests" | "blobs", from: number) => AsyncIterable<Uint8Array>;

/** `folder` is where a relative path starts. */
export function blobsOf({ transport, place }: Reference, folder: string): Blobs {
  if (transport === "docker") return inRegistry(place);
  const path = resolve(folder, place);
  return async function* (digest, _kind, from) {
    const name = `blobs/${digest.replace(":", "/")}`;
    using file = await Deno.open(transport === "oci" ? `${path}/${name}` : path);
    if (transport === "oci") return yield* piecesOf(file, from);
    const archive = new TarReader(await decompressed(file));
    for (let entry; (entry = await archive.next());) {
      if (joinPath(entry.path) === name) return yield* piecesOf(archive, from);
    }
    throw new NineError("ENOENT", `${path} has no ${name}`);
  };
}

export async function* piecesOf(source: Source, from = 0): AsyncGenerator<Uint8Array> {
  for (;;) {
    const piece = new Uint8Array(64 * 1024);
    const count = await source.read(piece);
    if (count === null) return;
    if (count > from) yield piece.subarray(from, count);
    from = Math.max(0, from - count);
  }
}
