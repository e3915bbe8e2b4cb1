/** An export is made for the files at its path, so it ends with the entry of `lux9.yaml` that put them there. */
import { posix } from "node:path";
import { isWithin } from "../../os/mod.ts";
import { withUserFolder } from "../users/mod.ts";
import { settingsIn, withKey } from "./declarations.ts";
import { type Config, type ExportConfig, type MountConfig, textOf } from "./schema/config.ts";

/** Binds may form a loop. */
const BINDS_MAX = 8;

/** An entry that shows `source` at a path of the tree. The source of a bind is another path of the tree. */
interface Placement {
  readonly at: string;
  readonly source: string;
  readonly isBind?: boolean;
  readonly isUnion?: boolean;
}

/**
 * The text of `next` without the exports that `before` has too, and whose source is gone or replaced. A union that only gains
 * members, or only loses some, keeps its exports. So does a path that had no source yet.
 */
export function withoutEndedExports(before: Config, next: Config, home: string): string {
  return withoutExports(next, ({ path }, node) => {
    if (!before.export?.some((rule) => rule.path === path && rule.to.includes(node))) return false;
    const old = sourcesAt(before, path, home);
    const now = sourcesAt(next, path, home);
    return !old.isSubsetOf(now) && (now.size === 0 || !now.isSubsetOf(old));
  });
}

/** The text without the exports that show nothing but a volume. They would open the next volume of that name. */
export function withoutExportsOfVolume(config: Config, volume: string, home: string): string {
  return withoutExports(config, ({ path }) => {
    const sources = [...sourcesAt(config, path, home)];
    return sources.length > 0 && sources.every((source) => isWithin(source, `/vol/${volume}`));
  });
}

/** Names the folders that a configuration shows at a path, in a spelling that is the same for the same folder. */
export function sourcesAt(config: Config, path: string, home: string): Set<string> {
  const placements = placementsOf(config, home);
  // Each bind is followed once, so that many binds cannot make the search long.
  const followed = new Set<Placement>();
  function resolve(path: string, depth: number): string[] {
    let sources: string[] = [];
    for (const one of placements.filter(({ at }) => isWithin(path, at))) {
      if (one.isBind && (depth === BINDS_MAX || followed.has(one))) continue;
      if (one.isBind) followed.add(one);
      const source = posix.join(one.source, posix.relative(one.at, path));
      const found = one.isBind ? resolve(source, depth + 1) : [source];
      sources = one.isUnion ? [...sources, ...found] : found;
    }
    return sources;
  }
  return new Set(resolve(path, 0));
}

/** Outer paths come first, and the entries of one path keep their order. */
export function placementsOf(config: Config, home: string): Placement[] {
  const { mounts, servers = {}, subscriptions = [] } = config;
  const all: Placement[] = [
    { at: "/data", source: "/vol/data" },
    { at: "/vol", source: "/vol" },
    { at: "/n", source: "/n" },
    ...subscriptions.flatMap(({ volume, as = volume, at }) => at ? [{ at, source: `/vol/${as}` }] : []),
    ...Object.entries(servers).flatMap(([name, { at = [] }]) =>
      [`/srv/${name}`, at].flat().map((at) => ({ at, source: `server:${name}` }))
    ),
    ...mounts.map((mount) => ({
      at: mount.at,
      source: sourceOf(mount, home),
      isBind: "bind" in mount,
      isUnion: mount.order !== "replace",
    })),
  ];
  return all.map((one) => ({ ...one, at: posix.resolve(one.at) })).sort((a, b) => a.at.length - b.at.length);
}

function sourceOf(mount: MountConfig, home: string): string {
  if ("host" in mount) return `host:${posix.resolve(home, withUserFolder(mount.host))}`;
  if ("volume" in mount) return `/vol/${mount.volume}`;
  if ("import" in mount) return `import:${mount.import} ${mount.aname}`;
  if ("bind" in mount) return posix.resolve(mount.bind);
  return `mem:${posix.resolve(mount.at)}`;
}

function withoutExports(config: Config, hasEnded: (rule: ExportConfig, node: string) => boolean): string {
  const text = textOf(config);
  const rules = config.export ?? [];
  const remaining = rules.map((rule) => rule.to.filter((node) => !hasEnded(rule, node)));
  if (rules.every(({ to }, i) => to.length === remaining[i].length)) return text;
  const kept = (settingsIn(text).export as object[])
    .flatMap((written, i) => remaining[i].length > 0 ? [{ ...written, to: remaining[i] }] : []);
  return withKey(text, "export", kept.length > 0 ? kept : undefined);
}
