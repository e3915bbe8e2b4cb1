import { dirname } from "node:path";
import { z } from "zod";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { replaceFileSync } from "../../os/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { Capability } from "../manifest/mod.ts";

const schema = z.record(
  z.string().regex(/^[0-9a-f]{64}$/),
  z.array(z.strictObject({ read: z.string().startsWith("/").max(4096) })).max(16),
);
const GRANTS_BYTES_MAX = 1024 * 1024;

/** The owner's grants by module hash, so a changed or foreign module has none. Stored as one JSON file in the home. */
export class Grants {
  readonly #file: string;
  #granted: Map<string, readonly Capability[]>;

  /** EINVAL where the file is not what `allow` writes: guessing at grants would be worse than to stop. */
  constructor(file: string) {
    this.#file = file;
    this.#granted = new Map(Object.entries(read(file)));
  }

  of(hash: string): readonly Capability[] {
    return this.#granted.get(hash) ?? [];
  }

  /** Replaces the grants of a hash. An empty list revokes them. */
  set(hash: string, capabilities: readonly Capability[]): void {
    const next = new Map(this.#granted);
    if (capabilities.length === 0) next.delete(hash);
    else next.set(hash, capabilities);
    const text = JSON.stringify(Object.fromEntries(next), null, 2) + "\n";
    const write = () => replaceFileSync(this.#file, text);
    try {
      write();
    } catch (thrown) {
      new RightsReserve(dirname(this.#file)).retry(thrown, text.length, write);
    }
    this.#granted = next;
  }
}

function read(file: string): z.infer<typeof schema> {
  let text: string;
  try {
    if (Deno.statSync(file).size > GRANTS_BYTES_MAX) {
      throw bad(file, `it is longer than ${GRANTS_BYTES_MAX} bytes`);
    }
    text = Deno.readTextFileSync(file);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return {};
    throw thrown;
  }
  try {
    return schema.parse(JSON.parse(text));
  } catch (thrown) {
    throw bad(file, (thrown as Error).message);
  }
}

function bad(file: string, why: string): NineError {
  return new NineError(
    "EINVAL",
    `${file} is not a valid file of "lux9 translator allow" (${why}): repair or remove it`,
  );
}
