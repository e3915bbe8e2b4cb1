/** Splits the texts of a repeated declaration into entries that can be compared one by one, and puts them together again. */
import { isDeepStrictEqual } from "node:util";
import { parseDocument, stringify, type YAMLMap } from "yaml";
import { withSection } from "./edits/list.ts";

/** The fields that identify an entry of a list. The first one that the entry has counts. */
const ID_FIELDS = ["folder", "file", "volume"];

export type Settings = Record<string, unknown>;
/** The parts of a key that can be added or withdrawn alone, by their names. Each is a list or map with just that part. */
export type Parts = Map<string, unknown>;

/** Three valid texts of lux9.yaml. */
export interface Declarations {
  /** The declaration that was applied last. */
  readonly last: string;
  /** The node's own file: `last`, with the changes that were made there since. */
  readonly own: string;
  readonly next: string;
}

/** The result of a merge. It is the node's own text if that has the same settings, or each run would count as a change. */
export function mergedText(text: string, own: string): string {
  if (isDeepStrictEqual(comparable(settingsIn(text)), comparable(settingsIn(own)))) return own;
  return text.trim() === "" ? "{}\n" : text;
}

export function settingsIn(text: string): Settings {
  return parseDocument(text, { stringKeys: true }).toJS() ?? {};
}

function comparable(settings: Settings): Settings {
  const unordered = ["export", "allow", "folders", "volumes"];
  return { ...settings, ...Object.fromEntries(unordered.map((key) => [key, partsOf(key, settings[key])])) };
}

export function partsOf(key: string, value: unknown): Parts {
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

export function joined(parts: Parts): unknown {
  return parts.values().reduce(merged, undefined);
}

function merged(first: unknown, second: unknown): unknown {
  if (first === undefined || second === undefined) return first ?? second;
  if (Array.isArray(first)) return first.concat(second);
  const all = new Map(Object.entries(first as Settings));
  for (const [name, value] of Object.entries(second as Settings)) all.set(name, merged(all.get(name), value));
  return Object.fromEntries(all);
}

export function withKey(text: string, key: string, value: unknown): string {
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
