import { z } from "zod";
import { elfArchitecture } from "../../../lib/elf.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { listFiles } from "./files.ts";
import { type Arch, MANIFEST_FILE, parseManifest, type ReleaseManifest } from "./manifest.ts";
import { parseJson } from "./parse_json.ts";

const SOURCE_BYTES_MAX = 1024 * 1024;
/** Deno writes these into a bundle that runs, also while it is being published. */
const CACHES = /^\.lux9\/deno-dir\/(?!npm(\/|$))/;

/** No update replaces a keeper, so this file never moves, and only gains fields. */
const FACTS_FILE = "node/releases/facts.json";
const FACTS = z.object({
  version: z.string(),
  storageFormat: z.int().min(1),
  ruleSet: z.int().min(1),
  vaultFormat: z.int().min(1),
});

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

/** Reads version and storage format from a release's files. None of its code runs: it may be for another machine. */
export async function releaseFacts(folder: string): Promise<{ version: string; storageFormat: number }> {
  const facts = await recordedFacts(folder);
  // The constant wins: the program reports it, and whoever builds a release of their own raises only that.
  const version = await constant(folder, "cli/version.ts", /^export const VERSION = "(.*)";$/m) ??
    facts?.version;
  if (version === undefined) throw notARelease("it has no cli/version.ts that names a version");
  const format = facts?.storageFormat ?? await numberIn(folder, "state/store/schema.ts", "FORMAT");
  if (format === undefined) throw notARelease("it has no state/store/schema.ts that names a storage format");
  return { version, storageFormat: format };
}

/** The highest rule set of membership that a release knows. */
export async function knownRuleSet(folder: string): Promise<number> {
  const facts = await recordedFacts(folder);
  return facts?.ruleSet ?? 1;
}

/** The highest format of vaults that a release reads. */
export async function knownVaultFormat(folder: string): Promise<number> {
  const facts = await recordedFacts(folder);
  return facts?.vaultFormat ?? 1;
}

/** Undefined for a release without that file, which names only its version and storage format, in its source. */
async function recordedFacts(folder: string): Promise<z.infer<typeof FACTS> | undefined> {
  const text = await smallFile(`${folder}/${FACTS_FILE}`);
  return text === undefined ? undefined : parseJson(FACTS, text, `The release's ${FACTS_FILE}`);
}

async function numberIn(folder: string, path: string, name: string): Promise<number | undefined> {
  const digits = await constant(folder, path, new RegExp(`^export const ${name} = (\\d+);$`, "m"));
  return digits === undefined ? undefined : Number(digits);
}

async function constant(folder: string, path: string, pattern: RegExp): Promise<string | undefined> {
  return pattern.exec(await smallFile(`${folder}/${path}`) ?? "")?.[1];
}

async function smallFile(path: string): Promise<string | undefined> {
  const info = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.stat(path));
  return info?.isFile && info.size <= SOURCE_BYTES_MAX ? await Deno.readTextFile(path) : undefined;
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
