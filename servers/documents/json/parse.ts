import { NineError } from "lux9";
import { isObject, type Json, type JsonObject } from "./json.ts";
import { spellsDouble } from "./spelling.ts";

const DEPTH_MAX = 64;
const SPACE = /[ \t\r\n]*/y;
/** A pattern for a whole string would overflow V8's stack at a few million escapes. */
const STRING_PART = /[^"\\\n]*(?:\\.[^"\\\n]*){0,1000}/y;
const NUMBER = /-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;

/**
 * Parses the text of a save. `JSON.parse` would round long numbers and drop a repeated key without a word, and many of its
 * errors name no place.
 */
export function parseDocument(bytes: Uint8Array): JsonObject {
  const text = decode(bytes);
  let at = 0;
  let tokenAt = 0;

  function refuse(reason: string): never {
    const lines = text.slice(0, tokenAt).split("\n");
    throw new NineError("EINVAL", `Line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${reason}`);
  }

  function expected(wanted: string): never {
    const found = at < text.length ? JSON.stringify(text.slice(at, at + 12).toWellFormed()) : "the end";
    refuse(`expected ${wanted}, but found ${found}`);
  }

  function take(pattern: RegExp): string | undefined {
    SPACE.lastIndex = at;
    SPACE.test(text);
    pattern.lastIndex = tokenAt = at = SPACE.lastIndex;
    const token = pattern.exec(text)?.[0];
    at += token?.length ?? 0;
    return token;
  }

  function takeString(): string | undefined {
    if (!take(/"/y)) return undefined;
    do {
      STRING_PART.lastIndex = at;
      const { length } = STRING_PART.exec(text)![0];
      if (length === 0) break;
      at += length;
    } while (text[at] === "\\");
    if (text[at] === '"') return text.slice(tokenAt, ++at);
    at = tokenAt;
  }

  function string(token: string): string {
    let parsed: string;
    try {
      parsed = JSON.parse(token);
    } catch {
      refuse("this string has a control character, or a backslash that begins no escape of JSON");
    }
    return parsed.isWellFormed() ? parsed : refuse("this string has half of a surrogate pair");
  }

  function number(token: string): number {
    if (spellsDouble(token)) return Number(token);
    refuse(`the number ${token.slice(0, 40)} would become ${Number(token)}: write it as a string`);
  }

  function object(depth: number): JsonObject {
    const fields: JsonObject = {};
    if (take(/\}/y)) return fields;
    do {
      const key = string(takeString() ?? expected("a key in double quotes"));
      if (key === "__proto__") refuse("Automerge cannot show the key __proto__: choose another");
      if (Object.hasOwn(fields, key)) refuse("this key appears twice in its object: keep one");
      if (!take(/:/y)) expected("a colon");
      fields[key] = value(depth);
    } while (take(/,/y));
    return take(/\}/y) ? fields : expected("a comma or }");
  }

  function array(depth: number): Json[] {
    const items: Json[] = [];
    if (take(/\]/y)) return items;
    do items.push(value(depth)); while (take(/,/y));
    return take(/\]/y) ? items : expected("a comma or ]");
  }

  function value(depth: number): Json {
    if (depth > DEPTH_MAX) refuse(`values are nested more than ${DEPTH_MAX} deep`);
    if (take(/\{/y)) return object(depth + 1);
    if (take(/\[/y)) return array(depth + 1);
    const quoted = takeString();
    if (quoted) return string(quoted);
    const digits = take(NUMBER);
    return digits ? number(digits) : JSON.parse(take(WORD) ?? expected("a value"));
  }

  const whole = value(0);
  if (take(/$/y) === undefined) expected("the end");
  tokenAt = 0;
  if (Array.isArray(whole)) {
    refuse(`a document is a JSON object, so wrap this list in one, as jq '{items: .}' does`);
  }
  return isObject(whole) ? whole : refuse('a document is a JSON object, such as {"items": []}');
}

function decode(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    const line = new TextDecoder().decode(bytes).split("\ufffd", 1)[0].split("\n").length;
    throw new NineError("EILSEQ", `Line ${line}: the text is not UTF-8`);
  }
}
