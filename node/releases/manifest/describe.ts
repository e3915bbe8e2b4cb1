import { elfArchitecture } from "../../../lib/elf.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { listFiles } from "./files.ts";
import { type Arch, MANIFEST_FILE, parseManifest, type ReleaseManifest } from "./manifest.ts";

const SOURCE_BYTES_MAX = 1024 * 1024;
/** Deno writes these into a bundle that runs, also while it is being published. */
const CACHES = /^\.lux9\/deno-dir\/(?!npm(\/|$))/;

/** The manifest of an unpacked bundle. `usualArch` holds for one without Deno. */
export async function describeRelease(
  folder: string,
  usualArch: string = Deno.build.arch,
): Promise<ReleaseManifest> {
  const { version, storageFormat } = await releaseFacts(folder);
  const files = await listFiles(folder, (path) => path === MANIFEST_FILE || CACHES.test(path));
  if (!files.some(({ path, executable }) => path === "lux9" && executable)) {
    throw notARelease("it has no executable file lux9");
  }
  const deno = files.find(({ path }) => /^\.lux9\/deno-[^/]+\/deno$/.test(path));
  const arch = deno && await archOf(`${folder}/${deno.path}`) || usualArch;
  return parseManifest(JSON.stringify({ version, arch, storageFormat, files }), "The release");
}

/** Reads version and storage format from a release's source. None of its code runs: it may be for another machine. */
export async function releaseFacts(folder: string): Promise<{ version: string; storageFormat: number }> {
  return {
    version: await constant(folder, "cli/version.ts", /^export const VERSION = "(.*)";$/m),
    storageFormat: Number(await constant(folder, "state/store/schema.ts", /^export const FORMAT = (\d+);$/m)),
  };
}

/** The highest rule set of membership that a release knows. Releases up to 0.2.0 name none. */
export async function knownRuleSet(folder: string): Promise<number> {
  const source = await ignoreErrno(
    ["ENOENT"],
    Deno.readTextFile(`${folder}/mesh/membership/rules/membership.ts`),
  );
  return Number(/^export const RULE_SET = (\d+);$/m.exec(source ?? "")?.[1] ?? 1);
}

/** The highest format of vaults that a release reads. */
export async function knownVaultFormat(folder: string): Promise<number> {
  const source = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/services/vaults/head/head.ts`));
  return Number(/^export const FORMAT = (\d+);$/m.exec(source ?? "")?.[1] ?? 1);
}

/** Whether a release opens volumes that have thin folders. */
export async function knowsThinFolders(folder: string): Promise<boolean> {
  const source = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/state/store/schema.ts`));
  return /^export const THIN_FORMAT = \d+;$/m.test(source ?? "");
}

/** Whether a release reads this setting of a folder. */
export async function knowsFolderSetting(folder: string, key: "backup" | "includeIgnored"): Promise<boolean> {
  const source = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/services/folders/settings.ts`));
  return new RegExp(`^ +${key}: `, "m").test(source ?? "");
}

async function constant(folder: string, path: string, pattern: RegExp): Promise<string> {
  const info = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.stat(`${folder}/${path}`));
  if (!info?.isFile || info.size > SOURCE_BYTES_MAX) throw notARelease(`it has no ${path}`);
  const value = pattern.exec(await Deno.readTextFile(`${folder}/${path}`))?.[1];
  if (value === undefined) throw notARelease(`${path} names no version`);
  return value;
}

async function archOf(program: string): Promise<Arch | undefined> {
  using file = await Deno.open(program);
  const header = new Uint8Array(20);
  await file.read(header);
  if (header.subarray(0, 4).toHex() !== "7f454c46") return undefined;
  const arch = elfArchitecture(header);
  if (arch === undefined) throw notARelease("its Deno is neither for x86_64 nor for aarch64");
  return arch;
}

function notARelease(reason: string): NineError {
  return new NineError("EINVAL", `This is no release of Lux9: ${reason}. ./lux9 task bundle makes one`);
}
