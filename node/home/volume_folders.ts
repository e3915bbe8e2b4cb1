import { existsSync } from "node:fs";
import { join } from "node:path";
import { Errno, errnoOf, ignoreErrnoSync, NineError } from "../../os/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";

export const VOLUME_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
export const VOLUME_NAME_PROBLEM =
  "must be up to 64 letters, digits, dots, underscores and dashes, a letter or digit first";

/** The volumes of a home, by name. */
export function volumesIn(home: string): string[] {
  const folder = join(home, "volumes");
  const isDirectory = (name: string) =>
    ignoreErrnoSync(["ENOENT"], () => Deno.lstatSync(join(folder, name)).isDirectory);
  const names = ignoreErrnoSync(["ENOENT"], () => listDirectory(folder)) ?? [];
  // Other names, such as the remains of a removed volume, are no volumes.
  return names.filter((name) => VOLUME_NAME.test(name) && isDirectory(name)).sort();
}

/** Where a home has a volume. */
export function volumeFolder(home: string, name: string): string {
  checkVolumeName(name);
  return join(home, "volumes", name);
}

/** Where a home has the key that its copies of volumes write with. */
export function keyFileOf(home: string): string {
  return join(home, "key");
}

/**
 * Removes a volume that is not open or, if there is none, an incomplete clone of that name. The volume
 * disappears at once, even if not all of its files do.
 */
export async function removeVolume(home: string, name: string): Promise<void> {
  const folder = volumeFolder(home, name);
  if (existsSync(folder)) return removeFolder(home, name, folder);
  if (await removeCloning(home, name)) return;
  throw new NineError("ENOENT", `The data directory ${home} has no volume ${JSON.stringify(name)}`);
}

/** Removes an incomplete clone of that name, and returns whether there was one. EBUSY while it is being made. */
export async function removeCloning(home: string, name: string): Promise<boolean> {
  const { cloningFolder, lockFolder }: typeof import("../../state/volume/mod.ts") = await import(
    import.meta.resolve("../../state/volume/mod.ts")
  );
  const folder = cloningFolder(volumeFolder(home, name));
  if (!existsSync(folder)) return false;
  let lock: Deno.FsFile;
  try {
    lock = lockFolder(folder);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EBUSY) throw thrown;
    throw new NineError("EBUSY", `A clone of the volume ${name} is in progress: stop it first`);
  }
  try {
    removeFolder(home, name, folder);
  } finally {
    lock.close();
  }
  return true;
}

function removeFolder(home: string, name: string, folder: string): void {
  const volumes = join(home, "volumes");
  Deno.renameSync(folder, join(volumes, `.removed-${name}-${crypto.randomUUID().slice(0, 8)}`));
  // Also removes the remains of interrupted removals.
  for (const { name } of Deno.readDirSync(volumes)) {
    if (name.startsWith(".removed-")) Deno.removeSync(join(volumes, name), { recursive: true });
  }
}

/** EINVAL for what cannot be a volume's name. */
export function checkVolumeName(name: string): void {
  if (VOLUME_NAME.test(name)) return;
  throw new NineError("EINVAL", `${JSON.stringify(name)} is not a volume name: it ${VOLUME_NAME_PROBLEM}`);
}
