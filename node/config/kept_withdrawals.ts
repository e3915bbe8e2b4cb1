import { isDeepStrictEqual } from "node:util";
import { parseDocument, stringify, type YAMLMap } from "yaml";
import { withSection } from "./edits/list.ts";
import { narrowedKeys, RIGHT_KEYS } from "./rights.ts";
import { type ConfigKeys, parseConfig } from "./schema/config.ts";

/** Keys that give no right, and whose entries expose or copy data all the same. */
const DATA_KEYS = ["shares", "subscriptions", "folders", "mounts", "volumes", "registries", "translators"];
/** The fields that identify an entry of a list. The first one that the entry has counts. */
const ID_FIELDS = ["folder", "file", "volume"];

type Settings = Record<string, unknown>;
/** The parts of a key that can be withdrawn alone, by their names. Each is a list or map with just that part. */
type Parts = Map<string, unknown>;

/** Three valid texts of lux9.yaml. */
export interface Declarations {
  /** The declaration that was applied last. */
  readonly last: string;
  /** The node's own file: `last`, with the changes that were made there since. */
  readonly own: string;
  readonly next: string;
}

/**
 * A three-way merge that keeps withdrawals: returns `next`, except that an entry which it merely repeats stays as the node has
 * removed or restricted it. `withheld` names those entries. An edited entry counts, and the node's other changes are replaced.
 */
export function keepWithdrawals(texts: Declarations, keys: ConfigKeys): { text: string; withheld: string[] } {
  const [last, own, next] = [texts.last, texts.own, texts.next].map(settingsIn);
  let text = texts.next;
  const withheld: string[] = [];
  for (const key of [...RIGHT_KEYS, ...DATA_KEYS]) {
    const [lastParts, ownParts, parts] = [last, own, next].map((settings) => partsOf(key, settings[key]));
    const withPart = (name: string, part: unknown) =>
      parseConfig(stringify({ ...own, [key]: joined(new Map(ownParts).set(name, part)) }), "lux9.yaml", keys);
    const isWithdrawn = (name: string, declared: unknown): boolean => {
      const actual = ownParts.get(name);
      if (actual === undefined) return true;
      if (isDeepStrictEqual(actual, declared) || key === "volumes" || key === "mounts") return false;
      if (DATA_KEYS.includes(key)) return true;
      return narrowedKeys(withPart(name, declared), withPart(name, actual)).length > 0;
    };
    const names = [...parts].filter(([name, part]) =>
      isDeepStrictEqual(part, lastParts.get(name)) && isWithdrawn(name, part)
    )
      .map(([name]) => name);
    if (names.length === 0) continue;
    for (const name of names) parts.set(name, ownParts.get(name));
    withheld.push(...names.map((name) => `${key}: ${name}`));
    text = withKey(text, key, joined(parts));
  }
  if (withheld.length === 0) return { text, withheld };
  // Another layout of the same settings would count as a change at each run.
  const isSame = isDeepStrictEqual(comparable(settingsIn(text)), comparable(own));
  if (isSame) return { text: texts.own, withheld };
  return { text: text.trim() === "" ? "{}\n" : text, withheld };
}

function settingsIn(text: string): Settings {
  return parseDocument(text, { stringKeys: true }).toJS() ?? {};
}

function comparable(settings: Settings): Settings {
  return { ...settings, export: partsOf("export", settings.export), allow: partsOf("allow", settings.allow) };
}

function partsOf(key: string, value: unknown): Parts {
  const parts: Parts = new Map();
  const add = (name: string, part: unknown) => parts.set(name, merged(parts.get(name), part));
  if (key === "allow") {
    for (const [path, part] of leavesOf(value ?? {})) add(path.join(" "), part);
  } else if (!Array.isArray(value)) {
    for (const [name, entry] of Object.entries(value ?? {})) add(name, { [name]: entry });
  } else if (key === "export") {
    for (const rule of value) {
      for (const node of rule.to) add(`${rule.path} to ${node}`, [{ ...rule, to: [node] }]);
    }
  } else {
    for (const entry of value) add(nameOf(key, entry), [entry]);
  }
  return parts;
}

function nameOf(key: string, entry: string | Settings): string {
  if (typeof entry === "string") return entry;
  // The members of a union share their path, and must keep their places among the other mounts.
  if (key === "mounts") {
    return `${entry.host ?? entry.volume ?? entry.import ?? entry.bind ?? "mem"} at ${entry.at}`;
  }
  return String(ID_FIELDS.map((field) => entry[field]).find(Boolean) ?? JSON.stringify(entry));
}

/** Each scalar of nested maps and lists, with its path, and inside maps and lists that have nothing else. */
function leavesOf(value: unknown): [path: string[], part: unknown][] {
  if (Array.isArray(value)) return value.map((item) => [[String(item)], [item]]);
  if (typeof value !== "object" || value === null) return [[[], value]];
  return Object.entries(value).flatMap(([name, inner]) =>
    leavesOf(inner).map(([path, part]): [string[], unknown] => [[name, ...path], { [name]: part }])
  );
}

function joined(parts: Parts): unknown {
  return parts.values().reduce(merged, undefined);
}

function merged(first: unknown, second: unknown): unknown {
  if (first === undefined || second === undefined) return first ?? second;
  if (Array.isArray(first)) return first.concat(second);
  const all = new Map(Object.entries(first as Settings));
  for (const [name, value] of Object.entries(second as Settings)) all.set(name, merged(all.get(name), value));
  return Object.fromEntries(all);
}

function withKey(text: string, key: string, value: unknown): string {
  const document = parseDocument(text, { stringKeys: true });
  try {
    return withSection(
      text,
      document,
      key,
      value === undefined ? undefined : document.createNode(value) as YAMLMap,
    );
  } catch {
    // Another key has an alias into this one.
    return stringify({ ...settingsIn(text), [key]: value });
  }
}
