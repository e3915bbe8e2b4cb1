/** The versions and hashes at the top of the launcher. */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { PROGRAM_ROOT } from "../os/mod.ts";

export function pinned(name: string): string {
  const value = new RegExp(`^${name}=(.+)$`, "m").exec(Deno.readTextFileSync(join(PROGRAM_ROOT, "lux9")))
    ?.[1];
  if (value === undefined) throw new Error(`The launcher has no ${name}`);
  return value;
}

/** Throws unless the file has the SHA-256 of that name. */
export function checkPinned(path: string, name: string): void {
  const digest = createHash("sha256").update(Deno.readFileSync(path)).digest("hex");
  if (digest !== pinned(name)) {
    throw new Error(`${path} has the sha256 ${digest}, but the launcher's ${name} is ${pinned(name)}`);
  }
}
