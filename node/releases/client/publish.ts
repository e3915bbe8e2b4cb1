import { NineError } from "../../../os/mod.ts";
import { ARCHES, type Release, type ReleaseManifest } from "../manifest/mod.ts";
import { type Publisher, storeFiles } from "../repository/mod.ts";
import { releasePath, releasesIn } from "./releases.ts";

/** Publishes the folder that the manifest describes. `newBytes` counts the contents that the repository lacked. */
export async function publishRelease(
  publisher: Publisher,
  folder: string,
  manifest: ReleaseManifest,
  signal?: AbortSignal,
): Promise<{ release: Release; newBytes: number }> {
  const { files, ...facts } = manifest;
  const path = releasePath(manifest);
  const text = `${JSON.stringify(manifest)}\n`;
  publisher.checkAdd(path, text);
  if (ARCHES.some((arch) => publisher.isWithdrawn(releasePath({ ...manifest, arch })))) {
    throw new NineError("EEXIST", `Release ${manifest.version} was withdrawn: give it a new version`);
  }
  const newBytes = await storeFiles(publisher.store, folder, files, signal);
  await publisher.add(path, text, { ...facts, bytes: files.reduce((sum, { size }) => sum + size, 0) });
  await publisher.sign();
  return { release: releasesIn(publisher.targets).find((one) => releasePath(one) === path)!, newBytes };
}

/** Withdraws a version for every architecture. Throws ENOENT for an unknown one. */
export async function withdrawRelease(
  publisher: Publisher,
  version: string,
  reason?: string,
): Promise<string> {
  const releases = releasesIn(publisher.targets).filter((one) => one.version === version);
  if (releases.length === 0) {
    throw new NineError(
      "ENOENT",
      `There is no release ${version}: lux9 release list shows the published ones`,
    );
  }
  const [signedReason] = releases.map((release) => publisher.withdraw(releasePath(release), reason));
  await publisher.sign();
  return signedReason;
}
