import { createHash } from "node:crypto";
import { z } from "zod";
import { exists, NineError, reasonOf, replaceFile } from "../../../../os/mod.ts";
import { syncFileSystem } from "../../../../os/libc/mod.ts";
import { decompressed, TarReader } from "../../../tar/mod.ts";
import { type Blobs, blobsOf, piecesOf } from "./blobs.ts";
import type { Reference } from "./reference.ts";
import { MANIFEST_TYPES } from "./registry.ts";
import { Unpacker } from "./unpacker.ts";
import { writeAllSync } from "../../../../lib/io/write_all.ts";

export interface Image {
  readonly root: string;
  readonly env: Readonly<Record<string, string>>;
}

const JSON_BYTES_MAX = 4 * 2 ** 20;
const INDEXES_MAX = 16;
const DESCRIPTOR = z.object({
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
  size: z.int().min(0).max(32 * 2 ** 30),
  mediaType: z.string().optional(),
  platform: z.object({ os: z.string(), architecture: z.string() }).optional(),
});
const MANIFEST = z.object({ config: DESCRIPTOR, layers: z.array(DESCRIPTOR).max(256) });
const INDEX = z.object({ manifests: z.array(DESCRIPTOR).max(1000) });
const CONFIG = z.object({
  architecture: z.string().max(50),
  config: z.object({ Env: z.array(z.string()).nullish() }).nullish(),
});
const ARCHITECTURE = Deno.build.arch === "x86_64" ? "amd64" : "arm64";

/** Unpacks the image into the home, unless it is there. It appears whole or not at all. */
export async function unpackedImage(reference: Reference, folder: string, home: string): Promise<Image> {
  const images = `${home}/images`;
  const place = `${images}/${reference.digest.slice("sha256:".length)}`;
  if (!exists(place)) {
    await Deno.mkdir(images, { recursive: true, mode: 0o700 });
    await removeLeftovers(images);
    const draft = await Deno.makeTempDir({ dir: images, prefix: `unpacking-${Deno.pid}-` });
    // Outlasts a failed pull, so that the next one resumes.
    const pulled = reference.transport === "docker" ? `${place}.pulled` : `${draft}/pulled`;
    try {
      await Deno.mkdir(pulled, { recursive: true });
      await unpack(blobsOf(reference, folder), reference.digest, draft, pulled);
      if (reference.transport !== "docker") await Deno.remove(pulled, { recursive: true });
      await Deno.rename(draft, place);
    } catch (thrown) {
      await Deno.remove(draft, { recursive: true });
      // Another command may have been faster.
      if (!exists(place)) {
        throw new NineError("EINVAL", `Cannot use the image ${reference.place}: ${reasonOf(thrown)}`);
      }
    }
    await Deno.remove(pulled, { recursive: true }).catch(() => {});
  }
  return { root: `${place}/root`, env: JSON.parse(await Deno.readTextFile(`${place}/env.json`)) };
}

async function removeLeftovers(images: string): Promise<void> {
  for await (const { name } of Deno.readDir(images)) {
    const pid = /^unpacking-(\d+)-/.exec(name)?.[1];
    if (pid && !exists(`/proc/${pid}`)) {
      await Deno.remove(`${images}/${name}`, { recursive: true }).catch(() => {});
    }
  }
}

async function unpack(blobs: Blobs, digest: string, draft: string, pulled: string): Promise<void> {
  const read = async <S extends z.ZodType>(schema: S, digest: string, kind: "manifests" | "blobs") => {
    const blob = await download((from) => blobs(digest, kind, from), digest, JSON_BYTES_MAX, pulled);
    const parsed = schema.safeParse(JSON.parse(await Deno.readTextFile(blob)));
    if (!parsed.success) throw new Error(`${digest} is no valid manifest or configuration of an image`);
    return parsed.data;
  };
  let indexes = 0;
  async function ownManifest(digest: string): Promise<z.output<typeof MANIFEST> | undefined> {
    const found = await read(z.union([MANIFEST, INDEX]), digest, "manifests");
    if (!("manifests" in found)) return found;
    if (++indexes > INDEXES_MAX) throw new Error(`it has more than ${INDEXES_MAX} indexes`);
    for (const { digest, platform, mediaType } of found.manifests) {
      if (mediaType && !MANIFEST_TYPES.includes(mediaType)) continue;
      if (platform && (platform.os !== "linux" || platform.architecture !== ARCHITECTURE)) continue;
      const own = await ownManifest(digest);
      if (own) return own;
    }
  }
  const manifest = await ownManifest(digest);
  if (manifest === undefined) throw new Error(`it has nothing for linux/${ARCHITECTURE}`);
  const { architecture, config } = await read(CONFIG, manifest.config.digest, "blobs");
  if (architecture !== ARCHITECTURE) {
    throw new Error(`it is for ${architecture}, and this machine is ${ARCHITECTURE}`);
  }
  await Deno.mkdir(`${draft}/root`);
  const unpacker = new Unpacker(`${draft}/root`);
  for (const { digest, size } of manifest.layers) {
    // Verified first, so that no forged byte is parsed.
    const blob = await download((from) => blobs(digest, "blobs", from), digest, size, pulled);
    using file = await Deno.open(blob);
    await unpacker.apply(new TarReader(await decompressed(file)));
  }
  // After a loss of power, the image's name must not stand for empty files.
  await syncFileSystem(draft);
  const env = (config?.Env ?? []).flatMap((entry) => [/^([^=]+)=(.*)$/s.exec(entry)?.slice(1) ?? []]);
  await replaceFile(
    `${draft}/env.json`,
    JSON.stringify(Object.fromEntries(env.filter((pair) => pair.length > 0))),
  );
}

/** Completes and verifies a blob in `folder`, and returns its path. */
async function download(
  piecesFrom: (offset: number) => AsyncIterable<Uint8Array>,
  digest: string,
  bytesMax: number,
  folder: string,
): Promise<string> {
  const path = `${folder}/${digest.slice("sha256:".length)}`;
  using file = await Deno.open(path, { read: true, append: true, create: true });
  // Another command may pull the same image.
  await file.lock(true);
  for (;;) {
    const hash = createHash("sha256");
    for await (const piece of piecesOf(file)) hash.update(piece);
    if (`sha256:${hash.copy().digest("hex")}` === digest) return path;
    const kept = (await file.stat()).size;
    let bytes = kept;
    for await (const piece of piecesFrom(kept)) {
      if ((bytes += piece.length) > bytesMax) throw new Error(`${digest} has more than ${bytesMax} bytes`);
      hash.update(piece);
      writeAllSync(file, piece);
    }
    const found = `sha256:${hash.digest("hex")}`;
    if (found === digest) return path;
    await file.truncate();
    // Otherwise the damage may be in the bytes of an earlier pull.
    if (kept === 0) throw new Error(`${digest} is damaged or forged: its bytes have the digest ${found}`);
  }
}
