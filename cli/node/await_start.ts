import { Tree } from "../../9p/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import { SERVICE_KEYS } from "../../services/declared.ts";
import { isInMesh, socketOf, versionsFolder } from "../../node/home/mod.ts";
import { loadMesh } from "../../services/mod.ts";
import { exists, ignoreErrno, reasonOf } from "../../os/mod.ts";
import { KeeperLink, Starts, VersionsFolder } from "../../node/releases/versions/mod.ts";
import { HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import { VolumeStore } from "../../state/volume/mod.ts";
import { warn } from "../base/output.ts";
import { VERSION } from "../version.ts";
import { checkPredecessor } from "./check_predecessor.ts";

const loadProbe = (): Promise<typeof import("../../services/update/probe_parts.ts")> =>
  import(import.meta.resolve("../../services/update/probe_parts.ts"));
const loadSettings = (): Promise<typeof import("../../services/update/later_settings.ts")> =>
  import(import.meta.resolve("../../services/update/later_settings.ts"));

/**
 * In a keeper's child: resolves when the home is free. The version before this one may still serve it, so this loads first what a
 * start needs, and clients do not wait for that.
 */
export async function awaitStart(home: string): Promise<KeeperLink> {
  await Promise.all([
    import(import.meta.resolve("../../servers/volume/mod.ts")),
    import(import.meta.resolve("../../services/volumes/annexes/mod.ts")),
    ...isInMesh(home) ? [loadMesh(), import(import.meta.resolve("../../mesh/consensus/agreed/mod.ts"))] : [],
  ]);
  const isOnTrial = !!Deno.env.get(HELD_FORMAT_VARIABLE);
  if (isOnTrial) checkPredecessor(await servingVersion(home));
  if (isOnTrial) await makeScratchVolume(`${versionsFolder(home)}/scratch`);
  const workedBefore = isOnTrial ? await workingParts(home).catch(() => undefined) : undefined;
  const link = Object.assign(await KeeperLink.connect(VERSION), { workedBefore });
  // The node before may not have answered. It has stopped by now, but the home is unchanged, so the keeper starts it again.
  checkPredecessor(link.state.trial?.from.version);
  const versions = new VersionsFolder(home);
  if (exists(versions.replacedFile)) {
    await (await loadSettings()).keepLaterSettings(versions, VERSION, link.state, SERVICE_KEYS).catch((
      thrown,
    ) => warn(`The later settings in ${versions.replacedFile} were not taken up: ${reasonOf(thrown)}`));
  }
  return link;
}

/** The exit that follows is no crash. */
export function noteOrderlyEnd(home: string): void {
  new Starts(home).clear();
}

/** Undefined if the node does not answer, whatever the reason: the keeper tells its version later. */
async function servingVersion(home: string): Promise<string | undefined> {
  try {
    await using tree = await Tree.dial({ net: "unix", path: socketOf(home) }, processClaim());
    return JSON.parse(await tree.readText("/update.json")).version;
  } catch {
    return undefined;
  }
}

/** Asks the version that still serves. */
async function workingParts(home: string): Promise<string[]> {
  await using tree = await Tree.dial({ net: "unix", path: socketOf(home) }, processClaim());
  const parts = await (await loadProbe()).probeParts(tree);
  return [...parts.keys()].filter((name) => parts.get(name) === undefined);
}

/** Compiles the Worker of a version on trial, and shows that its storage works before it gets real data. */
async function makeScratchVolume(folder: string): Promise<void> {
  const remove = () => ignoreErrno(["ENOENT"], Deno.remove(folder, { recursive: true }));
  await remove();
  try {
    await (await VolumeStore.open(folder, {})).close();
  } finally {
    await remove();
  }
}
