import { z } from "zod";
import { NineError } from "../../../os/mod.ts";
import { compareVersions, MANIFEST_BYTES_MAX, parseJson } from "../../../node/releases/manifest/mod.ts";
import {
  installFiles,
  type Publisher,
  readTarget,
  storeFiles,
  type Target,
  type Verified,
} from "../../../node/releases/repository/mod.ts";
import { FACTS, type Listed, PACKAGE, type Package, PACKAGE_FILE } from "./package.ts";

const LISTED = FACTS.extend({ withdrawn: z.string().max(1000).optional() });
/** A package is fetched before its user has agreed to anything. A module has at most 64 MiB. */
const PACKAGE_BYTES_MAX = 65 * 1024 * 1024;

/** The packages among a repository's targets, by name and newest first. Other targets are passed over. */
export function packagesIn(targets: ReadonlyMap<string, Target>): Listed[] {
  return [...targets].flatMap(([path, { sha256, custom }]) => {
    const { data } = LISTED.safeParse(custom);
    return data && pathOf(data) === path ? [{ ...data, hash: sha256 }] : [];
  }).sort((a, b) => a.name.localeCompare(b.name) || compareVersions(b.version, a.version));
}

/** That version; or else the newest that is not withdrawn and no pre-release. */
export function findPackage({ targets }: Verified, name: string, version?: string): Listed | undefined {
  return packagesIn(targets).find((one) =>
    one.name === name &&
    (version === undefined
      ? one.withdrawn === undefined && !one.version.includes("-")
      : one.version === version)
  );
}

/** Puts a package into a folder, verified. None of its code runs. */
export async function fetchPackage(registry: Verified, listed: Listed, folder: string): Promise<Package> {
  const path = pathOf(listed);
  const bytes = await readTarget(registry, path, MANIFEST_BYTES_MAX);
  const manifest = parsePackage(bytes, path);
  if (pathOf(manifest) !== path || manifest.kind !== listed.kind || manifest.publisher !== listed.publisher) {
    throw new NineError("EINVAL", `${path} describes another package than the registry lists`);
  }
  await installFiles(registry.source, manifest.files, { [PACKAGE_FILE]: bytes }, folder);
  return manifest;
}

export async function publishPackage(publisher: Publisher, folder: string, given: Package): Promise<Listed> {
  const text = `${JSON.stringify(given)}\n`;
  const manifest = parsePackage(text, "The package");
  const path = pathOf(manifest);
  publisher.checkAdd(path, text);
  if (publisher.isWithdrawn(path)) {
    throw new NineError("EEXIST", `${given.name} ${given.version} was withdrawn: give it a new version`);
  }
  await storeFiles(publisher.store, folder, manifest.files);
  await publisher.add(path, text, FACTS.parse(manifest));
  await publisher.sign();
  return packagesIn(publisher.targets).find((one) => pathOf(one) === path)!;
}

export async function withdrawPackage(
  publisher: Publisher,
  name: string,
  version: string,
  reason?: string,
): Promise<string> {
  const path = pathOf({ name, version });
  if (!publisher.targets.has(path)) throw new NineError("ENOENT", `${name} ${version} is not published here`);
  const signedReason = publisher.withdraw(path, reason);
  await publisher.sign();
  return signedReason;
}

function parsePackage(text: Uint8Array | string, name: string): Package {
  const manifest = parseJson(PACKAGE, text, name);
  const bytes = manifest.files.reduce((sum, { size }) => sum + size, 0);
  if (bytes > PACKAGE_BYTES_MAX) {
    throw new NineError("EFBIG", `${name} has ${bytes} bytes; the limit is ${PACKAGE_BYTES_MAX}`);
  }
  return manifest;
}

function pathOf({ name, version }: { name: string; version: string }): string {
  return `packages/${name}/${version}.json`;
}
