import { namesOf, pathOf, type RequestContext } from "../../9p/mod.ts";
import type { Place } from "../../faces/client/places/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import { isWithin } from "../../os/mod.ts";
import { Access, accessAt } from "../../policies/mod.ts";

interface Facts {
  readonly volumes: readonly string[];
  readonly synced: readonly { readonly folder: string; readonly path: string }[];
  isShared(volume: string): boolean;
}

/** A disk or a server that does not answer must not hold up the list. */
const CHECK_MS_MAX = 3000;

/** The synced folders, the mounts with users' files and the caller's scopes, as far as the caller may list them. */
export async function visiblePlaces(
  node: ServiceContext,
  facts: Facts,
  call: RequestContext,
): Promise<Place[]> {
  const { scopes, standing } = call.user;
  const isOwner = standing === "owner" && !scopes;
  const mounted = mountedPlaces(node, facts);
  const mountAt = (path: string) => mounted.findLast((one) => isWithin(path, one.path));
  const hasHistoryAt = (path: string) => mountAt(path)?.hasHistory;
  const all = new Map(mounted.map((place) => [place.path, place]));
  for (const { folder, path: own } of facts.synced) {
    // A rename through any other path of the folder would end its sync too.
    for (const path of node.namespace.aliases.ofPath(namesOf(own)).map(pathOf)) {
      if (path !== own && all.get(path)?.kind === "synced") continue;
      all.set(path, {
        ...all.get(path),
        path,
        kind: "synced",
        folder,
        hasHistory: hasHistoryAt(path),
        isListed: path === own,
      });
    }
  }
  for (const { path } of scopes?.filter(({ path }) => path !== "/") ?? []) {
    all.set(path, { path, kind: "other", hasHistory: hasHistoryAt(path), ...all.get(path), isListed: true });
  }

  async function isVisible({ path, kind }: Place): Promise<boolean> {
    if (isOwner && kind !== "synced") return true;
    if (scopes && accessAt(scopes, path) < Access.READ) return false;
    // The holder of a token knows its scopes already.
    if (path === "/" || scopes?.some((scope) => scope.path === path)) return true;
    const checking = node.namespace.readCheck("/", call).attr(path);
    return await orAborted(checking, AbortSignal.timeout(CHECK_MS_MAX))
      .then((attr) => typeof attr === "object", () => standing === "owner");
  }
  const verdicts = await Promise.all(all.values().map(isVisible));
  return [...all.values()].filter((_, i) => verdicts[i])
    .map((place) => mountAt(place.path)?.kind === "shared" ? { ...place, isShared: true } : place)
    .map((place) => isOwner ? place : { ...place, folder: undefined });
}

/** Outer mounts come before those inside them. */
function mountedPlaces({ namespace, config, paths }: ServiceContext, facts: Facts): Place[] {
  return namespace.places().flatMap(({ path, isStored, stores }): Place[] => {
    const [top = ""] = namesOf(path);
    const declared = config.mounts.findLast(({ at }) => at === path);
    const isSystem = top !== "data" && top !== "vol" && paths.of(top) !== undefined;
    if (!declared && (isSystem || !isStored)) return [];
    const volumes = stores.map((store) => facts.volumes.find((name) => volumeStore(name) === store));
    const [volume] = volumes;
    // Local folders of a volume have no history, and a union or another server may have it for some files.
    const isMixed = !isStored || volumes.some((one) => one !== volume) ||
      config.local?.some((one) => one.volume === volume);
    const place = { path, isListed: true, hasHistory: isMixed ? undefined : volume !== undefined };
    if (declared && "host" in declared) return [{ ...place, kind: "served", folder: declared.host }];
    if (volume === undefined) return [{ ...place, kind: "other" }];
    return [{ ...place, volume, kind: facts.isShared(volume) ? "shared" : "volume" }];
  }).sort((a, b) => a.path.length - b.path.length);
}
