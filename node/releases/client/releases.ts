import { z } from "zod";
import { NineError } from "../../../os/mod.ts";
import {
  compareVersions,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  parseManifest,
  type Release,
  RELEASE_FACTS,
  type ReleaseManifest,
} from "../manifest/mod.ts";
import {
  installFiles,
  type InstallOptions,
  readTarget,
  type Target,
  type TrustOptions,
  type Verified,
  verifyRepository,
} from "../repository/mod.ts";
import { escapeText } from "../../../lib/text/escape.ts";

const LISTED = RELEASE_FACTS.extend({
  bytes: z.number().min(0),
  publishedMs: z.number().min(0).max(8e15),
  withdrawn: z.string().max(1000).transform(escapeText).optional(),
});

/** The verified releases of a repository, as they were when it was opened. */
export class Releases {
  /** Newest first, withdrawn ones included. */
  readonly all: readonly Release[];

  private constructor(readonly repository: Verified) {
    this.all = releasesIn(repository.targets);
  }

  /** Throws as `verifyRepository` does. No failure lasts beyond its cause: open it again later. */
  static async open(options: TrustOptions): Promise<Releases> {
    return new Releases(await verifyRepository(options));
  }

  /** Throws ENOENT if the version is unknown or only for other architectures, and EPERM if it was withdrawn. */
  find(version: string, arch: string = Deno.build.arch): Release {
    const versions = this.all.filter((one) => one.version === version);
    const found = versions.find((one) => one.arch === arch);
    if (found?.withdrawn !== undefined) {
      throw new NineError("EPERM", `Release ${version} was withdrawn: ${found.withdrawn}`);
    }
    if (found) return found;
    throw new NineError(
      "ENOENT",
      versions.length > 0
        ? `Release ${version} is for ${
          versions.map(({ arch }) => arch).join(" and ")
        }: publish it for ${arch} too`
        : `There is no signed release ${escapeText(version)}: lux9 release list shows the published ones`,
    );
  }

  async manifest(release: Release, signal?: AbortSignal): Promise<ReleaseManifest> {
    return (await this.#read(release, signal)).manifest;
  }

  /**
   * Puts a release into a folder, with its manifest as `release.json`. The folder appears whole, verified and durable, or not at
   * all; a crash may leave FOLDER.partial, which the next call removes. Returns the bytes read from the repository.
   */
  async install(release: Release, folder: string, options: InstallOptions = {}): Promise<number> {
    const { bytes, manifest } = await this.#read(release, options.signal);
    return await installFiles(
      this.repository.source,
      manifest.files,
      { [MANIFEST_FILE]: bytes },
      folder,
      options,
    );
  }

  async #read(release: Release, signal?: AbortSignal) {
    const path = releasePath(release);
    const bytes = await readTarget(this.repository, path, MANIFEST_BYTES_MAX, signal);
    const manifest = parseManifest(bytes, path);
    if (releasePath(manifest) !== path || manifest.storageFormat !== release.storageFormat) {
      throw new NineError("EINVAL", `${path} describes another release than the repository lists`);
    }
    return { bytes, manifest };
  }
}

/** The releases among a repository's targets, newest first. Other targets are passed over. */
export function releasesIn(targets: ReadonlyMap<string, Target>): Release[] {
  return [...targets].flatMap(([path, { sha256, custom }]) => {
    const { data } = LISTED.safeParse(custom);
    return data && releasePath(data) === path ? [{ ...data, digest: sha256 }] : [];
  }).sort((a, b) => compareVersions(b.version, a.version) || a.arch.localeCompare(b.arch));
}

export function releasePath({ version, arch }: Pick<Release, "version" | "arch">): string {
  return `releases/lux9-${version}-linux-${arch}.json`;
}
