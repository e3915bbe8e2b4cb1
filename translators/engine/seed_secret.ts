import { createHmac } from "node:crypto";
import { join } from "node:path";
import type { RunRequest } from "./run.ts";

const SECRET_BYTES = 32;
const STORED = /^[0-9a-f]{64}\n$/;

/**
 * Keys the seeds of runs with a secret of the data directory. A seed follows from the module and its input, so without the secret a
 * stranger could compute a module's random bytes. Only keyed seeds leave this object.
 */
export class SeedSecret {
  #secret: Uint8Array | undefined;

  /** Without `home`, the secret lasts as long as this object. */
  constructor(readonly home: string | undefined) {}

  keyed(request: RunRequest): RunRequest {
    const { seed, lateSeed, more } = request;
    return {
      ...request,
      seed: this.#keyed(seed),
      lateSeed: lateSeed && (async () => this.#keyed(await lateSeed())),
      more: more?.map((run) => ({ ...run, seed: this.#keyed(run.seed) })),
    };
  }

  #keyed(seed: Uint8Array): Uint8Array {
    this.#secret ??= this.home === undefined ? newSecret() : storedSecret(join(this.home, "random.key"));
    return new Uint8Array(createHmac("sha256", this.#secret).update(seed).digest());
  }
}

/** Made at its first use. No data depends on it, so a new secret takes the place of one that cannot be read or stored. */
function storedSecret(file: string): Uint8Array {
  try {
    const text = Deno.readTextFileSync(file);
    if (STORED.test(text)) return Uint8Array.fromHex(text.trimEnd());
  } catch { /* It is missing or unreadable. */ }
  const secret = newSecret();
  try {
    Deno.writeTextFileSync(file, `${secret.toHex()}\n`, { mode: 0o600 });
  } catch { /* On a full disk, translators go on with a secret for this process. */ }
  return secret;
}

function newSecret(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(SECRET_BYTES));
}
