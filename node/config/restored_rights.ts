import { isWithin } from "../../os/mod.ts";
import { placementsOf, sourcesAt } from "./ended_exports.ts";
import { addedRights } from "./rights.ts";
import type { Config } from "./schema/config.ts";

/** The rights that a return from `now` to `earlier` would give back, as lines for the user. */
export function restoredRights(now: Config, earlier: Config, home: string): string[] {
  return [
    ...new Set([
      ...addedRights(now, earlier),
      ...restoredFolders(now, earlier, home),
      ...restoredShares(now, earlier),
    ]),
  ];
}

/** An export that both have gives files back where `earlier` shows another folder, at its path or below. */
function restoredFolders(now: Config, earlier: Config, home: string): string[] {
  const places = placementsOf(earlier, home).map(({ at }) => at);
  return (earlier.export ?? []).flatMap(({ path, to }) =>
    [path, ...places.filter((at) => isWithin(at, path))]
      .filter((at) => !sourcesAt(earlier, at, home).isSubsetOf(sourcesAt(now, at, home)))
      .flatMap((at) => to.map((node) => `export: ${node} may read ${at}`))
  );
}

function restoredShares(now: Config, earlier: Config): string[] {
  const levels = [undefined, "self-reported", "tpm"];
  return (earlier.shares ?? []).filter((old) => {
    const share = now.shares?.find(({ volume }) => volume === old.volume);
    if (!share) return true;
    const hasMoreNodes = share.with && (!old.with || old.with.some((node) => !share.with!.includes(node)));
    return hasMoreNodes || share.readOnly && !old.readOnly ||
      levels.indexOf(old.require) < levels.indexOf(share.require);
  }).map(shareLine);
}

export function shareLine({ volume, with: nodes, readOnly }: NonNullable<Config["shares"]>[number]): string {
  return `shares: ${nodes?.join(", ") ?? "all members"} may ${
    readOnly ? "read" : "change"
  } the volume ${volume}`;
}
