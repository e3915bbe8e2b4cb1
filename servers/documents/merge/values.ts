/** Automerge's values as JSON. */
import type { Json, JsonObject } from "../json/mod.ts";
import type { Backend, Heads } from "./engine.ts";

/** A type, and then an object's id, or a plain value and its id. */
export type Value = ReturnType<Backend["getAll"]>[number];

export type Key = string | number;
export type Path = readonly Key[];

export const ROOT = "_root";

export function idOf(value: Value): string {
  return value.at(-1) as string;
}

/** `heads` chooses an earlier version. An object stays readable by its id after its removal. */
export function jsonOf(doc: Backend, value: Value, heads?: Heads): Json {
  if (value[0] === "text") return doc.text(value[1], heads);
  return plain(value.length === 2 ? doc.materialize(value[1], heads) : value[1]);
}

export function contentsOf(doc: Backend, heads?: Heads): JsonObject {
  return jsonOf(doc, ["map", ROOT], heads) as JsonObject;
}

/** Undefined for a plain value. An object has no path if the version does not show it. */
export function infoOf(doc: Backend, id: string, heads?: Heads): { type: string; path?: Path } | undefined {
  try {
    return doc.objInfo(id, heads);
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}

/** Bytes, dates and numbers that JSON readers would round become strings. */
function plain(value: unknown): Json {
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`;
  if (typeof value === "number" && !Number.isFinite(value)) return `${value}`;
  if (typeof value !== "object" || value === null) return value as Json ?? null;
  if (value instanceof Uint8Array) return value.toBase64();
  if (value instanceof Date) return value.toJSON();
  if (Array.isArray(value)) return value.map(plain);
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, plain(field)]));
}
