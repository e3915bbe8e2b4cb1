import { align, isObject, isSame, type Json, type JsonObject } from "../json/mod.ts";
import type { Backend } from "./engine.ts";
import { ROOT } from "./values.ts";

type Key = string | number;

/**
 * Makes the operations that turn `old`, the document's contents, into `wanted`. Strings are replaced whole unless their key is in
 * `prose`, since merging their characters can make a word that nobody wrote.
 *
 *     base     "green"
 *     writers  "red" and "blue"
 *     merged by characters: "blud"
 */
export function edit(doc: Backend, old: JsonObject, wanted: JsonObject, prose: ReadonlySet<string>): void {
  function editMap(id: string, old: JsonObject, wanted: JsonObject): void {
    for (const key of Object.keys(old)) if (!Object.hasOwn(wanted, key)) doc.delete(id, key);
    for (const [key, value] of Object.entries(wanted)) {
      if (Object.hasOwn(old, key)) update(id, key, old[key], value);
      else set("put", id, key, value);
    }
  }

  function editList(id: string, old: Json[], wanted: Json[]): void {
    let i = 0;
    let j = 0;
    for (const [from, to] of [...align(old, wanted), [old.length, wanted.length]]) {
      for (; i < from; i++) doc.delete(id, j);
      for (; j < to; j++) set("insert", id, j, wanted[j]);
      if (j < wanted.length) update(id, j, old[i++], wanted[j++]);
    }
  }

  function update(parent: string, key: Key, old: Json, value: Json): void {
    if (isSame(old, value)) return;
    const [type, id] = doc.getWithType(parent, key)!;
    if (type === "map" && isObject(value)) editMap(id, old as JsonObject, value);
    else if (type === "list" && Array.isArray(value) && !isNewTuple(old as Json[], value)) {
      editList(id, old as Json[], value);
    } else if (type === "text" && typeof value === "string" && prose.has(`${key}`)) doc.updateText(id, value);
    else if (type === "counter" && [old, value, +value! - +old!].every(Number.isSafeInteger)) {
      doc.increment(parent, key, +value! - +old!);
    } else set("put", parent, key, value, type);
  }

  /** A value keeps the type that an application gave it, if its new text fits that type. */
  function set(verb: "put" | "insert", parent: string, key: Key, value: Json, oldType?: string): void {
    const index = key as number;
    if (typeof value === "string") {
      const typed = typedString(value, oldType);
      if (typed === undefined) doc[`${verb}Object`](parent, index, value);
      else doc[verb](parent, index, typed);
    } else if (typeof value === "number") {
      const whole = oldType === "uint" && value >= 0 ? "uint" : "int";
      doc[verb](parent, index, value, oldType === "f64" || !Number.isSafeInteger(value) ? "f64" : whole);
    } else if (typeof value !== "object" || value === null) doc[verb](parent, index, value);
    else if (canHydrate(value)) doc[`${verb}ObjectFromHydrate`](parent, index, value);
    else if (Array.isArray(value)) editList(doc[`${verb}Object`](parent, index, []), [], value);
    else editMap(doc[`${verb}Object`](parent, index, {}), {}, value);
  }

  editMap(ROOT, old, wanted);
}

/** A list of numbers that keeps its length and changes in several places is one value, such as a coordinate. */
function isNewTuple(old: Json[], value: Json[]): boolean {
  return old.length === value.length && [...old, ...value].every((item) => typeof item === "number") &&
    value.filter((item, i) => item !== old[i]).length > 1;
}

/** Hydrating is nine times as fast as a call for each value, but it turns very large and very small numbers into integers. */
function canHydrate(value: Json): boolean {
  if (typeof value === "number") {
    return Number.isSafeInteger(value) || Math.abs(value - Math.round(value)) > 1e-9;
  }
  return typeof value !== "object" || value === null || Object.values(value).every(canHydrate);
}

function typedString(text: string, type: string | undefined): string | Date | Uint8Array | undefined {
  if (type === "str") return text;
  if (
    type === "timestamp" && /^\d{4}-\d\d-\d\d(T.*(Z|[+-]\d\d:\d\d))?$/.test(text) && !isNaN(Date.parse(text))
  ) {
    return new Date(text);
  }
  const isBase64 = type === "bytes" && text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text);
  return isBase64 ? Uint8Array.fromBase64(text) : undefined;
}
