/** `key.json`: the master key, sealed by ChaCha20-Poly1305 under a key that scrypt derives from the user's secret. */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, randomBytes, scryptSync } from "node:crypto";
import { z } from "zod";
import { reasonOf, replaceFile } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { MASTER_KEY_BYTES } from "./recovery_key.ts";

/** With r = 8 this takes 128 MiB, twice the default of gocryptfs. */
const LOG_N = 17;
const FILE_BYTES_MAX = 64 * 1024;
const SALT_BYTES = 16;
const TAG_BYTES = 16;
/** Each salt gives a key that seals once, so the nonce can be fixed, as in age. */
const NONCE = new Uint8Array(12);

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

const SOURCE = z.discriminatedUnion("by", [
  z.object({ by: z.literal("passphrase") }),
  z.object({ by: z.literal("file"), file: z.string() }),
  z.object({ by: z.literal("command"), command: z.string() }),
]);

const KEY_FILE = z.object({
  format: z.literal(1),
  unlock: SOURCE,
  logN: z.int().min(10).max(20),
  salt: hex(SALT_BYTES),
  sealed: hex(MASTER_KEY_BYTES + TAG_BYTES),
});

/** Where the secret comes from. */
export type SecretSource = z.infer<typeof SOURCE>;
export type KeyFile = z.infer<typeof KEY_FILE>;

export interface Secret {
  readonly source: SecretSource;
  readonly bytes: Uint8Array;
}

export async function writeKeyFile(container: string, master: Uint8Array, secret: Secret): Promise<void> {
  const salt = randomBytes(SALT_BYTES);
  const key = derive(secret.bytes, salt, LOG_N);
  const cipher = createCipheriv("chacha20-poly1305", key, NONCE, { authTagLength: TAG_BYTES });
  const sealed = Buffer.concat([cipher.update(master), cipher.final(), cipher.getAuthTag()]);
  const file: KeyFile = {
    format: 1,
    unlock: secret.source,
    logN: LOG_N,
    salt: salt.toString("hex"),
    sealed: sealed.toString("hex"),
  };
  await replaceFile(pathOf(container), `${JSON.stringify(file, null, 2)}\n`);
}

export function readKeyFile(container: string): KeyFile {
  const path = pathOf(container);
  try {
    const { size, uid, mode } = Deno.statSync(path);
    if (size > FILE_BYTES_MAX) throw new Error(`it has ${size} bytes, and the limit is ${FILE_BYTES_MAX}`);
    // It may name a command to run.
    if (uid !== Deno.uid() || mode! & 0o022) throw new Error("another user owns it or may write it");
    const parsed = KEY_FILE.safeParse(JSON.parse(Deno.readTextFileSync(path)));
    if (!parsed.success) throw new Error("it is damaged, or of a later release");
    return parsed.data;
  } catch (thrown) {
    throw new Exit(
      "failed",
      `${path} cannot be used (${reasonOf(thrown)}): lux9 home passphrase --recovery writes a new one`,
    );
  }
}

/** The master key; undefined for a wrong secret. */
export function unseal({ salt, logN, sealed }: KeyFile, secret: Uint8Array): Uint8Array | undefined {
  const bytes = Buffer.from(sealed, "hex");
  const key = derive(secret, Buffer.from(salt, "hex"), logN);
  const decipher = createDecipheriv("chacha20-poly1305", key, NONCE, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(bytes.subarray(MASTER_KEY_BYTES));
  try {
    return Buffer.concat([decipher.update(bytes.subarray(0, MASTER_KEY_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}

function derive(secret: Uint8Array, salt: Uint8Array, logN: number): Uint8Array {
  return scryptSync(secret, salt, 32, { N: 2 ** logN, r: 8, p: 1, maxmem: 2 ** (logN + 11) });
}

function pathOf(container: string): string {
  return `${container}/key.json`;
}
