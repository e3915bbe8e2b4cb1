import { dirname } from "node:path";
import { newSecret, pemOf, secretInPem, type SigningKey, signingKey } from "../../../lib/signing/mod.ts";
import { Errno, errnoOf, NineError, reasonOf, removeQuietly, syncFile } from "../../../os/mod.ts";

const KEY_BYTES_MAX = 4096;

/** Never replaces a file, which may be the only copy of another root key. `flag` is the option that has named it. */
export async function createRootKey(path: string, flag: string): Promise<SigningKey> {
  const secret = newSecret();
  try {
    await Deno.writeTextFile(path, pemOf(secret), { createNew: true, mode: 0o600 });
    await syncFile(path);
    await syncFile(dirname(path));
    return signingKey(secret);
  } catch (thrown) {
    const isThere = errnoOf(thrown) === Errno.EEXIST;
    if (!isThere) removeQuietly(path);
    const reason = isThere ? "it exists" : reasonOf(thrown);
    throw new NineError(
      errnoOf(thrown),
      `${path} cannot be written (${reason}): name another file with ${flag}`,
    );
  }
}

export async function readRootKey(path: string): Promise<SigningKey> {
  try {
    // It may come through a pipe, as from a password manager.
    using file = await Deno.open(path);
    const bytes = new Uint8Array(KEY_BYTES_MAX);
    let length = 0;
    for (let count; length < bytes.length && (count = await file.read(bytes.subarray(length)));) {
      length += count;
    }
    return signingKey(secretInPem(new TextDecoder().decode(bytes.subarray(0, length))));
  } catch (thrown) {
    throw new NineError("EINVAL", `${path} is no Ed25519 key in PEM, as init writes it: ${reasonOf(thrown)}`);
  }
}
