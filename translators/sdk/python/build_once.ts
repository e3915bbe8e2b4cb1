import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { ignoreErrno, replaceFile } from "../../../os/mod.ts";

/** The result of `build`, which is kept in `cache` under a hash of `inputs`. `build` gets an empty folder to work in. */
export async function buildOnce(
  cache: string,
  inputs: readonly string[],
  build: (work: string) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const path = join(cache, createHash("sha256").update(JSON.stringify(inputs)).digest("hex"));
  await Deno.mkdir(cache, { recursive: true });
  // A second command waits here for the result of the first.
  using lock = await Deno.open(`${path}.lock`, { write: true, create: true });
  await lock.lock(true);
  const kept = await ignoreErrno(["ENOENT"], Deno.readFile(path));
  if (kept) return kept;
  const work = `${path}.work`;
  // An interrupted build leaves its folder.
  await rm(work, { recursive: true, force: true });
  await Deno.mkdir(work);
  try {
    const built = await build(work);
    await replaceFile(path, built);
    return built;
  } finally {
    await rm(work, { recursive: true });
  }
}
