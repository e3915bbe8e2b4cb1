import { isForeground } from "../../base/terminal/progress.ts";
import { finishErasing } from "./encrypt_home.ts";
import { EncryptedHome } from "./encrypted_home.ts";
import type { KeyOptions } from "./secret_source.ts";

/** Also ends a conversion that a crash interrupted after its exchange. */
export async function unlockHome(
  encrypted: EncryptedHome,
  options: KeyOptions & { readonly recovery?: boolean },
): Promise<void> {
  if (encrypted.isLocked) await encrypted.unlock(await encrypted.masterKey(options));
  else encrypted.restoreLink();
  await finishErasing(encrypted);
}

/** For `lux9 up`. Leaves the home locked if that takes a passphrase and nobody can type it. */
export async function unlockForStart(home: string): Promise<void> {
  const encrypted = EncryptedHome.at(home)!;
  const canAsk = Deno.stdin.isTerminal() && isForeground();
  if (!encrypted.isLocked || encrypted.source.by !== "passphrase" || canAsk) await unlockHome(encrypted, {});
}
