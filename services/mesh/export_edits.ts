import { isSeq } from "yaml";
import { EditedList, type ExportConfig } from "../../node/config/mod.ts";

export type ExportRights = Pick<ExportConfig, "write" | "compute" | "require">;

/** The text of a `lux9.yaml` in which a node has exactly these rights at a path. */
export function allowedIn(
  text: string,
  node: string,
  path: string,
  { write, compute, require }: ExportRights,
): string {
  const rules = new EditedList(text, "export");
  takeBack(rules, node, path);
  const to = rules.where("path", path).find((rule) =>
    (rule.get("write") === true) === write && (rule.get("compute") === true) === compute &&
    rule.get("require") === require
  )?.get("to");
  if (isSeq(to)) to.add(rules.node(node));
  else {
    rules.add({
      path,
      to: [node],
      ...write && { write },
      ...compute && { compute },
      ...require && { require },
    });
  }
  return rules.text();
}

/** The rights that several entries for one path give to a node, as one entry. It has the strictest of their requirements. */
export function mergedRights(entries: readonly ExportRights[]): ExportRights {
  return {
    write: entries.some(({ write }) => write),
    compute: entries.some(({ compute }) => compute),
    require: (["tpm", "self-reported"] as const).find((level) =>
      entries.some(({ require }) => require === level)
    ),
  };
}

/** The text without the rights that these names have at a path; undefined if they have none. */
export function deniedIn(text: string, names: string | readonly string[], path: string): string | undefined {
  const rules = new EditedList(text, "export");
  const found = [names].flat().filter((name) => takeBack(rules, name, path));
  return found.length > 0 ? rules.text() : undefined;
}

function takeBack(rules: EditedList, node: string, path: string): boolean {
  let isFound = false;
  for (const rule of rules.where("path", path)) {
    const to = rule.get("to");
    if (!isSeq(to)) continue;
    const names = to.toJSON() as unknown[];
    if (!names.includes(node)) continue;
    isFound = true;
    to.items = to.items.filter((_, i) => names[i] !== node);
    if (to.items.length === 0) rules.remove([rule]);
  }
  return isFound;
}
