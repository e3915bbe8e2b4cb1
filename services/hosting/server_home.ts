import { join } from "node:path";
import { Errno, errnoOf, ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";

/** The folders that a home has for one server. */
export function foldersOf(
  home: string,
  name: string,
): Record<"top" | "state" | "cache" | "packages" | "downloads" | "locked" | "versions" | "history", string> {
  const top = join(home, "servers", name);
  const [state, cache, packages, versions] = ["state", "cache", "packages", "versions"].map((one) =>
    join(top, one)
  );
  return {
    top,
    state,
    cache,
    packages,
    versions,
    downloads: join(top, "downloads"),
    locked: join(top, "locked"),
    history: join(top, "history.json"),
  };
}

/** One file for each secret, readable by the owner alone. */
export function secretsFolder(home: string): string {
  return join(home, "secrets");
}

export async function readSecrets(home: string, names: readonly string[]): Promise<Record<string, string>> {
  const secrets: Record<string, string> = {};
  for (const name of names) {
    secrets[name] = await Deno.readTextFile(join(secretsFolder(home), name)).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      throw new NineError("ENOENT", `The secret ${name} is not set: run lux9 server secret ${name}`);
    });
  }
  return secrets;
}

/** Null removes the secret. */
export async function writeSecret(home: string, name: string, value: string | null): Promise<void> {
  const file = join(secretsFolder(home), name);
  if (value === null) return await Deno.remove(file);
  await replaceFile(file, value);
}

export async function hasSecret(home: string, name: string): Promise<boolean> {
  return await ignoreErrno(["ENOENT"], Deno.stat(join(secretsFolder(home), name))) !== undefined;
}
