import { isDeepStrictEqual } from "node:util";
import { NineError, reasonOf } from "../../os/mod.ts";
import {
  type Declarations,
  joined,
  mergedText,
  type Parts,
  partsOf,
  type Settings,
  settingsIn,
  withKey,
} from "./declarations.ts";
import { type ConfigKeys, parseConfig } from "./schema/config.ts";

/** The keys whose entries store, sync or serve the node's data. Removing one would stop a backup or a server, or drop history. */
const KEPT_KEYS = [
  "folders",
  "mounts",
  "subscriptions",
  "links",
  "local",
  "volumes",
  "retention",
  "copies",
  "servers",
  "devices",
];

/** The keys in which commands give rights. */
const GRANT_KEYS = ["export", "allow", "translatorsFrom", "withoutLandlock"];

/** The parts of one key: as declared last, as the node has them, and as declared now. */
type Versions = Record<keyof Declarations, Parts>;

/**
 * A three-way merge that keeps the folders, servers, retention and rights that were set on the node. Returns `narrowed`, which is `next`
 * after `keepWithdrawals`, with those entries, and names them in `kept`. An entry that `next` has edited counts as declared.
 * A right for a server or device ends when the declaration drops that. Throws EINVAL if the two sides conflict.
 */
export function keepAdditions(
  texts: Declarations,
  narrowed: string,
  keys: ConfigKeys,
): { text: string; kept: string[] } {
  const [last, own, next, base] = [texts.last, texts.own, texts.next, narrowed].map(settingsIn);
  const versionsOf = (key: string): Versions => ({
    last: partsOf(key, last[key]),
    own: partsOf(key, own[key]),
    next: partsOf(key, next[key]),
  });
  let text = narrowed;
  const kept: string[] = [];
  function keep(key: string, choose: (name: string, versions: Versions) => unknown): void {
    const versions = versionsOf(key);
    const parts = partsOf(key, base[key]);
    const before = kept.length;
    for (const name of versions.own.keys()) {
      const part = choose(name, versions);
      if (part === undefined || isDeepStrictEqual(part, parts.get(name))) continue;
      parts.set(name, part);
      kept.push(`${key}: ${name}`);
    }
    if (kept.length > before) text = withKey(text, key, joined(parts));
  }

  for (const key of KEPT_KEYS) keep(key, (name, versions) => keptPart(key, name, versions));
  const merged = settingsIn(text);
  const isDropped = (key: string, name = "") =>
    partsOf(key, own[key]).has(name) && !partsOf(key, merged[key]).has(name);
  const isOrphan = (key: string, name: string) =>
    key === "withoutLandlock" && isDropped("servers", name) ||
    key === "allow" &&
      (isDropped("servers", /^srv:(\S+)/.exec(name)?.[1]) ||
        isDropped("devices", / dev (\S+)$/.exec(name)?.[1]));
  for (const key of GRANT_KEYS) {
    keep(key, (name, versions) => isOrphan(key, name) ? undefined : keptPart(key, name, versions));
  }
  if (kept.length === 0) return { text, kept };
  try {
    parseConfig(text, "lux9.yaml", keys);
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `The configuration conflicts with entries that were set on the node (${kept.join(", ")}): ${
        reasonOf(thrown)
      }. Remove the entry there, or run lux9 apply FILE there to replace everything`,
    );
  }
  return { text: mergedText(text, texts.own), kept };
}

/** The node's version of an entry, if that is to stay. */
function keptPart(key: string, name: string, versions: Versions): unknown {
  const [last, own, next] = [versions.last, versions.own, versions.next].map((parts) => parts.get(name));
  if (isDeepStrictEqual(own, last)) return undefined;
  if (key === "volumes") return keptRetention(name, ...[last, own, next].map((part) => entryOf(part)));
  if (!isDeepStrictEqual(next, last)) return undefined;
  return !GRANT_KEYS.includes(key) && isDisplaced(entryOf(own), versions) ? undefined : own;
}

/** Merges a volume's bounds one by one, so that an edit of one bound does not undo the node's others. */
function keptRetention(volume: string, ...entries: (Settings | undefined)[]): unknown {
  const [last, own, next] = entries.map((entry) => (entry?.retention ?? {}) as Settings);
  const bounds = Object.entries(own).filter(([name, bound]) =>
    bound !== last[name] && next[name] === last[name]
  );
  return bounds.length === 0
    ? undefined
    : [{ volume, retention: { ...next, ...Object.fromEntries(bounds) } }];
}

/** Whether a newly declared entry takes the same path of the tree, as when the declaration adopts a folder in another spelling. */
function isDisplaced(entry: Settings | undefined, { last, next }: Versions): boolean {
  const placeOf = (one?: Settings) =>
    (one?.order ?? "replace") === "replace" ? one?.at ?? one?.path : undefined;
  const place = placeOf(entry);
  return place !== undefined &&
    [...next].some(([name, part]) => !last.has(name) && placeOf(entryOf(part)) === place);
}

/** A part is a list or a map with one entry. */
function entryOf(part: unknown): Settings | undefined {
  return Object.values(part ?? {})[0] as Settings | undefined;
}
