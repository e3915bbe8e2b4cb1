import { createHash } from "node:crypto";
import { z } from "zod";
import { exists, NineError, reasonOf, replaceFile } from "../../../os/mod.ts";
import { c } from "../../../os/libc/mod.ts";
import { Buffer } from "node:buffer";
import { decompressed, TarReader } from "../../tar/mod.ts";
import { type Blobs, blobsOf } from "./blobs.ts";
import type { Reference } from "./reference.ts";
import { Unpacker, writeAll } from "./unpacker.ts";

export interface Image {
  readonly root: string;
  readonly env: Readonly<Record<string, string>>;
}

const JSON_BYTES_MAX = 4 * 2 ** 20;
const DESCRIPTOR = z.object({
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
  size: z.int().min(0).max(32 * 2 ** 30),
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
    try {
      await unpack(blobsOf(reference, folder), reference.digest, draft);
      await Deno.rename(draft, place);
    } catch (thrown) {
      await Deno.remove(draft, { recursive: true });
      // Another command may have been faster.
      if (!exists(place)) {
        throw new NineError("EINVAL", `Cannot use the image ${reference.place}: ${reasonOf(thrown)}`);
      }
    }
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

async function unpack(blobs: Blobs, digest: string, draft: string): Promise<void> {
  const blob = `${draft}/blob`;
  const read = async <S extends z.ZodType>(schema: S, digest: string, kind: "manifests" | "blobs") => {
    await download(blobs(digest, kind), digest, JSON_BYTES_MAX, blob);
    const parsed = schema.safeParse(JSON.parse(await Deno.readTextFile(blob)));
    if (!parsed.success) throw new Error(`${digest} is no valid manifest or configuration of an image`);
    return parsed.data;
  };
  let manifest = await read(z.union([MANIFEST, INDEX]), digest, "manifests");
  if ("manifests" in manifest) {
    const own = manifest.manifests.find(({ platform }) =>
      platform === undefined || platform.os === "linux" && platform.architecture === ARCHITECTURE
    );
    if (own === undefined) throw new Error(`it has nothing for linux/${ARCHITECTURE}`);
    manifest = await read(MANIFEST, own.digest, "manifests");
  }
  const { architecture, config } = await read(CONFIG, manifest.config.digest, "blobs");
  if (architecture !== ARCHITECTURE) {
    throw new Error(`it is for ${architecture}, and this machine is ${ARCHITECTURE}`);
  }
  await Deno.mkdir(`${draft}/root`);
  const unpacker = new Unpacker(`${draft}/root`);
  for (const { digest, size } of manifest.layers) {
    // Verified first, so that no forged byte is parsed.
    await download(blobs(digest, "blobs"), digest, size, blob);
    using file = await Deno.open(blob);
    await unpacker.apply(new TarReader(await decompressed(file)));
  }
  await Deno.remove(blob);
  // After a loss of power, the image's name must not stand for empty files.
  const fd = c.open(Buffer.from(`${draft}\0`), 0, 0);
  await c.syncfsInThread(fd).finally(() => c.close(fd));
  const env = (config?.Env ?? []).flatMap((entry) => [/^([^=]+)=(.*)$/s.exec(entry)?.slice(1) ?? []]);
  await replaceFile(
    `${draft}/env.json`,
    JSON.stringify(Object.fromEntries(env.filter((pair) => pair.length > 0))),
  );
}

async function download(
  pieces: AsyncIterable<Uint8Array>,
  digest: string,
  bytesMax: number,
  path: string,
): Promise<void> {
  using file = await Deno.create(path);
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const piece of pieces) {
    if ((bytes += piece.length) > bytesMax) throw new Error(`${digest} has more than ${bytesMax} bytes`);
    hash.update(piece);
    writeAll(file, piece);
  }
  const found = `sha256:${hash.digest("hex")}`;
  if (found !== digest) throw new Error(`${digest} is damaged or forged: its bytes have the digest ${found}`);
}
