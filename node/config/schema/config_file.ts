import { join } from "node:path";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { yamlText } from "../../../lib/yaml/mod.ts";

/** The largest configuration. */
export const CONFIG_BYTES_MAX = 1024 * 1024;

export function configFileOf(home: string): string {
  return join(home, "lux9.yaml");
}

/** The bytes of a configuration file; undefined if it does not exist. */
export function readConfigFile(file: string): Uint8Array | undefined {
  try {
    // UTF-16 takes two bytes for each character.
    if (Deno.statSync(file).size <= 2 * CONFIG_BYTES_MAX) return Deno.readFileSync(file);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return undefined;
    throw new NineError(errnoOf(thrown), `${file} cannot be read: ${reasonOf(thrown)}`);
  }
  throw new NineError("EFBIG", `${file} is too large; the limit is ${CONFIG_BYTES_MAX} characters`);
}

/** The text of a configuration file; empty if it does not exist. */
export function readConfigText(file: string): string {
  return yamlText(readConfigFile(file) ?? new Uint8Array());
}
