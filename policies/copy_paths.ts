/**
 * Extends denials over the copies of a folder. A folder of the machine can be served at one path and synced with another, and
 * a rule that protected its files at only one of them would protect nothing.
 */
import { GlobIndex, literalOf, splitPath, stemOf } from "./glob.ts";
import type { Rule } from "./rule.ts";

type Names = readonly string[];

/** A directory of the tree that has the files of a folder of the machine. */
export interface FolderView {
  readonly tree: Names;
  readonly disk: Names;
  readonly kind: "served" | "synced" | "received";
}

/**
 * The rule with the globs that name its files in the other views of their folders. It covers all of another view only if it names
 * that very folder, or a part of its own view around it. So a rule that closes a backup of the home, or all of `/vol`, does not close
 * a project that is served from the home.
 */
export function withCopyPaths(
  rule: Rule,
  views: readonly FolderView[],
  aliases: (names: Names) => Names[],
): Rule {
  if (rule.effect !== "deny") return rule;
  const found = new Set<string>();
  for (const glob of rule.paths) {
    const stem = stemOf(glob);
    const rest = splitPath(glob).slice(stem.length);
    const stems = aliases(stem);
    const globs = stems.map((names) => [...names.map(escaped), ...rest]);
    for (const source of views) {
      /** How far below the top of this view the glob begins; negative if it begins elsewhere. */
      const depth = Math.max(
        -1,
        ...stems.filter((names) => source.tree.every((name, i) => name === names[i]))
          .map((names) => names.length - source.tree.length),
      );
      const onDisk = globs.flatMap((parts) => partsBelow(parts, source.tree))
        .map((parts) => [...source.disk.map(escaped), ...parts]);
      for (const target of views.filter((view) => isCopy(source, view))) {
        const inside = onDisk.flatMap((parts) => partsBelow(parts, target.disk));
        const isNamed = depth > 0 || depth === 0 && source.disk.length === target.disk.length;
        if (!isNamed && inside.some((parts) => parts.every((part) => part === "**"))) continue;
        for (const parts of inside) found.add(`/${[...target.tree.map(escaped), ...parts].join("/")}`);
      }
    }
  }
  const copyPaths = [...found.difference(new Set(rule.paths))];
  return copyPaths.length > 0 ? { ...rule, copyPaths } : rule;
}

/** The guard knows by itself that two mounts show one folder. A folder that only receives puts nothing into the tree. */
function isCopy(source: FolderView, target: FolderView): boolean {
  return source !== target && target.kind !== "received" &&
    (source.kind !== "served" || target.kind !== "served");
}

/** The rest of a glob below a directory, for each way in which it matches the directory's path. An empty rest covers all of it. */
function partsBelow(parts: Names, dir: Names): Names[] {
  let starts = new Set([0]);
  for (const name of dir) {
    const next = new Set<number>();
    // The loop also visits the starts that it adds.
    for (const start of starts) {
      if (start === parts.length) next.add(start);
      else if (parts[start] === "**") {
        next.add(start);
        starts.add(start + 1);
      } else if (matches(parts[start], name)) next.add(start + 1);
    }
    starts = next;
  }
  return Array.from(starts, (start) => parts.slice(start));
}

function matches(part: string, name: string): boolean {
  const literal = literalOf(part);
  if (literal !== undefined) return literal.normalize() === name.normalize();
  const index = new GlobIndex<string>();
  index.add(part.normalize(), part);
  const found: string[] = [];
  index.match(name.normalize(), found);
  return found.length > 0;
}

function escaped(name: string): string {
  return name.replace(/[*?\\]/g, "\\$&");
}
