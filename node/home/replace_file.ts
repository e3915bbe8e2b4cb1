import { basename, dirname, join } from "node:path";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";

/** Gives a file of the home new contents, durably, and wholly or not at all. One call at a time for a path. */
export async function replaceFile(path: string, bytes: Uint8Array): Promise<void> {
  const next = join(dirname(path), `.${basename(path)}.new`);
  try {
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await Deno.writeFile(next, bytes, { mode: 0o600 });
    await syncFile(next);
    await Deno.rename(next, path);
    await syncFile(dirname(path));
  } catch (thrown) {
    await Deno.remove(next).catch(() => {});
    throw new NineError(errnoOf(thrown), `${path} cannot be written: ${reasonOf(thrown)}`);
  }
}

/** fsync(2) of a file or a directory. */
export async function syncFile(path: string): Promise<void> {
  using file = await Deno.open(path);
  await file.sync();
}
