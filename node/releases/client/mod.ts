/**
 * Releases of Lux9 in a signed repository: listing, installing and publishing them, and the volume that carries them through a
 * mesh. Importing this loads tuf-js.
 *
 * @module
 */
export { meshReleases, RELEASES_VOLUME, repositoryVolume, trustFolder } from "./volume.ts";
export { publishRelease, withdrawRelease } from "./publish.ts";
export { Releases, releasesIn } from "./releases.ts";
