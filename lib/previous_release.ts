/** The release before this one. It is the oldest that works beside this one: as a peer, as a running node, or across an update. */
export const PREVIOUS_VERSION = "0.7.0";

/** Whether a version is older than the previous release. Its patches and pre-releases count as that release. */
export function isTooOld(version: string): boolean {
  const [major, minor] = version.split(".").map(Number);
  const [oldestMajor, oldestMinor] = PREVIOUS_VERSION.split(".").map(Number);
  return major < oldestMajor || major === oldestMajor && minor < oldestMinor;
}
