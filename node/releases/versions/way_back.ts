/** Leaving a confirmed version without its help: after a crash loop, or by `update rollback` with no node. */
import { ignoreErrno, PROGRAM_ROOT, reasonOf } from "../../../os/mod.ts";
import { isTooOld, PREVIOUS_VERSION } from "../../../lib/previous_release.ts";
import { releaseFacts } from "../manifest/mod.ts";
import { whyOutgrown } from "./outgrown.ts";
import { Starts } from "./starts.ts";
import { afterRetreat, rollbackRefusal, type VersionsState } from "./state.ts";
import type { VersionsFolder } from "./versions_folder.ts";

type WayBack =
  | { folder: string; refusal?: never; isOutgrown?: never }
  | { folder?: never; refusal: string; isOutgrown?: boolean };

/** The folder of the previous version's program, or why that version must not run. */
export async function wayBack(
  versions: VersionsFolder,
  state: VersionsState,
): Promise<WayBack> {
  const way = await wayBackAsSeenHere(versions, state);
  if (way.folder === undefined) return way;
  const { version: own } = await releaseFacts(PROGRAM_ROOT);
  const refusal = await versions.outgrownForNewer(state.previous!.version, own);
  return refusal === undefined ? way : { refusal, isOutgrown: true };
}

/** Leaves out the obstacles that only a newer program knows. */
async function wayBackAsSeenHere(versions: VersionsFolder, state: VersionsState): Promise<WayBack> {
  const refusal = rollbackRefusal(state);
  if (refusal !== undefined) return { refusal };
  const { version, storageFormat, folder: installed = PROGRAM_ROOT } = state.previous!;
  if (isTooOld(version)) {
    return {
      refusal: `${version} is older than ${PREVIOUS_VERSION}, the oldest release that it can go back to ` +
        `(install a newer release instead)`,
      isOutgrown: true,
    };
  }
  let withdrawal: string | undefined;
  try {
    withdrawal = (await versions.withdrawals())[version];
  } catch (thrown) {
    return { refusal: `${version} may have been withdrawn (${reasonOf(thrown)})` };
  }
  if (withdrawal !== undefined) return { refusal: `${version} was withdrawn (${withdrawal})` };
  for (const folder of [versions.folderOf(version), installed, PROGRAM_ROOT]) {
    // An installed program may have been replaced since.
    const facts = await releaseFacts(folder).catch(() => undefined);
    if (facts?.version !== version || facts.storageFormat < storageFormat) continue;
    const why = await whyOutgrown(versions.home, folder).catch((thrown) =>
      `may be too old for this data directory (${reasonOf(thrown)})`
    );
    return why === undefined ? { folder } : { refusal: `${version} ${why}`, isOutgrown: true };
  }
  return { refusal: `${version} is no longer installed` };
}

/** Returns the refusal of `wayBack`, and leaves it for the installed keeper and command, which may be too old to find it. */
export async function recordWayBack(
  versions: VersionsFolder,
  state: VersionsState,
): Promise<string | undefined> {
  const { refusal, isOutgrown } = await wayBackAsSeenHere(versions, state);
  // On a full disk, the next look tries again.
  await ignoreErrno(
    ["ENOSPC", "EDQUOT"],
    versions.saveOutgrown(
      isOutgrown ? { [state.previous!.version]: refusal } : {},
      state.current?.version ?? "",
    ),
  );
  return refusal;
}

/** Has the next start run the previous version, from the folder that `wayBack` gave. No node may run. */
export async function retreat(
  versions: VersionsFolder,
  state: VersionsState,
  folder: string,
  reason: string,
): Promise<VersionsState> {
  const next = afterRetreat(state, folder, reason, new Date().toISOString());
  await versions.requestConfigCheck(next.current!.version);
  await versions.write(next);
  new Starts(versions.home).clear();
  await versions.link(next, folder);
  return next;
}
