/**
 * The description of a release: its files with their hashes, its version, and the channels that offer it. Nothing here checks a
 * signature, so loading it is cheap.
 *
 * @module
 */
export { type Channel, channelRelease, STABLE_LAG_HOURS } from "./channel.ts";
export { describeRelease, knownRuleSet, knownVaultFormat, releaseFacts } from "./describe.ts";
export {
  BYTES_MAX,
  differences,
  FILE_LIST,
  FILE_PATH,
  type FileEntry,
  FILES_MAX,
  hashFile,
  listFiles,
  SHA256,
  sha256,
} from "./files.ts";
export { parseJson } from "./parse_json.ts";
export {
  ARCHES,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  parseManifest,
  type Release,
  RELEASE_FACTS,
  type ReleaseManifest,
} from "./manifest.ts";
export { compareVersions, VERSION_TEXT } from "./version.ts";
