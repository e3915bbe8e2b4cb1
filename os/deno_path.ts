import { NineError } from "./error.ts";
import { exists } from "./exists.ts";

/**
 * The Deno that runs this process, for starting another. Throws once an installation has replaced it: the files that are
 * there now may be of another release, which this process cannot talk to.
 */
export function denoPath(): string {
  const path = Deno.execPath();
  if (exists(path)) return path;
  throw new NineError(
    "EIO",
    "Lux9 was installed again or removed while it ran. Restart the node: lux9 down, then lux9 up",
  );
}
