import { dirname } from "node:path";
import { denoPath, exists } from "../../os/mod.ts";
import { installed, PLAIN_ENV, PLAIN_FLAGS } from "./installation.ts";

/**
 * Makes a server's DENO_DIR, with Lux9's own modules compiled: a process that compiled them itself would stay 5 to 10 MB larger.
 * A folder that exists is left alone, since the server may have put anything there.
 */
export async function makeCache(folder: string): Promise<void> {
  if (exists(folder)) return;
  await Deno.mkdir(dirname(folder), { recursive: true, mode: 0o700 });
  const fresh = await Deno.makeTempDir({ dir: dirname(folder), prefix: "cache-" });
  try {
    // If this fails, the server's process compiles.
    await new Deno.Command(denoPath(), {
      args: ["cache", ...PLAIN_FLAGS, "--no-lock", installed("sdk/process/main.ts")],
      env: { ...PLAIN_ENV, DENO_DIR: fresh },
      cwd: fresh,
      stdin: "null",
    }).output();
    await Deno.rename(fresh, folder);
  } catch (thrown) {
    await Deno.remove(fresh, { recursive: true });
    // A spare may have been faster.
    if (!exists(folder)) throw thrown;
  }
}
