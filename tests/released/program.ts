/** A released version of Lux9, unpacked from the repository's history. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { LaunchCommand } from "../../node/releases/versions/launch_command.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { cacheFolder, madeOnce } from "../interop/guest/cache.ts";

/** The first release with libp2p, plain folders and vaults. */
export const VAULT_RELEASE = "16372cea";
/** Version 0.2.0, the first release with buckets and cache limits. */
export const BUCKET_RELEASE = "7e362c35";
/** Version 0.3.0, the first release with guests, Python translators and vaults of format 3. */
export const GUEST_RELEASE = "48337fb4";
/** Version 0.4.0, the first release with thin folders, backup folders, documents and vaults of format 4. */
export const THIN_RELEASE = "f96febb5";
/** Version 0.5.0, the first release with prepared scripts, and with backups that record their exclusions. */
export const PREPARE_RELEASE = "8100a91e4";
/** Version 0.6.0, the last release that today's nodes refuse. */
export const TOO_OLD_RELEASE = "9dcc34f33";
/** Version 0.7.0. Today's nodes work in one mesh with it, and it can update itself to today's program. */
export const PREVIOUS_RELEASE = "0d411c899";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The release's launcher takes what it can from the installation $3, if there is one, and installs the rest. */
const UNPACK = `
mkdir -p "$2/.lux9/deno-dir"
git -C "$0" archive "$1" | tar -x -C "$2"
if [ -n "$3" ]; then
  for part in "$3"/.lux9/deno-[0-9]* "$3"/.lux9/wasmtime-[0-9]*; do [ ! -d "$part" ] || ln -s "$part" "$2/.lux9/"; done
  ln -s "$3/.lux9/deno-dir/npm" "$2/.lux9/deno-dir/"
fi
"$2/lux9" version`;

/** Why the release cannot be unpacked here, or undefined. */
export async function releaseMissing(commit: string): Promise<string | undefined> {
  if (which("git") === undefined) return "needs git";
  const { code } = await run("git", ["-C", ROOT, "cat-file", "-e", `${commit}^{commit}`]);
  return code === 0 ? undefined : `needs a clone whose history has the release ${commit}`;
}

/**
 * The launcher of a copy of the release that all tests share, so that it is downloaded and compiled only once. Change none of its
 * files. The previous release installs its own Deno, wasmtime and packages, and older ones borrow what they have in common with it.
 */
export async function sharedRelease(commit: string): Promise<string> {
  const place = await madeOnce(`${cacheFolder("releases")}/${commit}`, async (partial) => {
    const lender = commit === PREVIOUS_RELEASE ? "" : dirname(await sharedRelease(PREVIOUS_RELEASE));
    await unpack(commit, partial, lender);
  });
  return `${place}/lux9`;
}

/** Unpacks a copy of the release into `folder`, and returns the path of its launcher. */
export async function unpackRelease(commit: string, folder: string): Promise<string> {
  const place = `${folder}/lux9-${commit}`;
  if (!existsSync(place)) await unpack(commit, place, dirname(await sharedRelease(commit)));
  return `${place}/lux9`;
}

async function unpack(commit: string, place: string, installed: string): Promise<void> {
  await mustRun("sh", ["-ec", UNPACK, ROOT, commit, place, installed], { timeoutMs: 300_000 });
}

/** The function by which the keeper of an unpacked release starts the program in a folder. */
export async function launchCommandOf(
  commit: string,
  launcher: string,
): Promise<(folder: string, hasShell: boolean) => LaunchCommand> {
  const root = dirname(launcher);
  if (commit === VAULT_RELEASE) return (await import(`${root}/releases/versions/program.ts`)).programOf;
  return (await import(`${root}/node/releases/versions/launch_command.ts`)).launchCommand;
}
