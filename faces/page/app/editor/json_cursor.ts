import { diffArrays } from "diff/lib/diff/array.js";
import { cursorInPassage } from "./text_cursor.ts";

/** A value or a key, and its place in the text. */
interface Part {
  readonly start: number;
  end: number;
  /** Equal for equal values, however they are written. */
  content: string;
  /** In an object: tells it from the object's other keys and values. */
  readonly name?: string;
  /** Absent unless it is an object or an array. */
  readonly parts?: Part[];
}

const TOKEN = /"(?:[^"\\]|\\.)*"|[[\]{}]|[^\s"[\]{},:]+/g;
const EDITS_MAX = 2000;

/**
 * Where a cursor belongs after a save has merged a document. The server sorts the keys and indents anew, so the cursor follows
 * its value, and not its line. If the value is gone, the cursor goes to the end, where typing changes no other value.
 *
 *     Before: {"title": "Trip|", "items": []}
 *     After: {"items": ["tea"], "title": "Trip"}
 *     Result: {"items": ["tea"], "title": "Trip|"}
 */
export function cursorInJson(before: string, after: string, cursor: number): number {
  function follow(old: Part, now: Part | undefined): number {
    if (!now || !old.parts !== !now.parts) return after.length;
    if (!old.parts) {
      if (cursor === old.end) return now.end;
      const [left, right] = [before.slice(old.start, old.end), after.slice(now.start, now.end)];
      // Inside a string, the cursor stays before the closing quote.
      const last = right.length - (left.startsWith('"') && right.startsWith('"') ? 1 : 0);
      if (cursor === old.end - 1 && last < right.length) return now.start + last;
      return now.start + Math.min(last, cursorInPassage(left, right, cursor - old.start));
    }
    const index = old.parts.findLastIndex(({ start }) => start <= cursor);
    if (index < 0) return cursor === old.start ? now.start : behind(old.start + 1, now.start + 1);
    const part = old.parts[index];
    if (cursor === old.end) return now.end;
    const same = part.name === undefined
      ? sameItem(old.parts, now.parts!, index)
      : now.parts!.find(({ name }) => name === part.name);
    return same && cursor > part.end ? behind(part.end, same.end) : follow(part, same);
  }

  /** Between two values, the cursor passes the commas and spaces that both texts have. */
  function behind(from: number, to: number): number {
    while (from < cursor && before[from++] === after[to]) to++;
    return to;
  }

  const old = parse(before);
  return old && old.start <= cursor && cursor <= old.end ? follow(old, parse(after)) : after.length;
}

/** An item that was itself changed is known only if its neighbours leave no doubt. */
function sameItem(old: readonly Part[], now: readonly Part[], index: number): Part | undefined {
  const [left, right] = [old, now].map((parts) => parts.map(({ content }) => content));
  const changes = diffArrays(left, right, { maxEditLength: EDITS_MAX }) ?? [];
  let from = 0;
  let to = 0;
  for (const [i, { added, removed, value: { length } }] of changes.entries()) {
    if (!added && index < from + length) {
      const next = changes[i + 1];
      return !removed || next?.added && next.value.length === length ? now[to + index - from] : undefined;
    }
    if (!added) from += length;
    if (!removed) to += length;
  }
}

/** The server has accepted or written the text, so it is JSON. */
function parse(text: string): Part | undefined {
  const top: Part = { start: 0, end: 0, content: "", parts: [] };
  const open = [top];
  for (const { 0: token, index: start } of text.matchAll(TOKEN)) {
    const parent = open.at(-1)!;
    const siblings = parent.parts!;
    const isInObject = parent.content === "{";
    const end = start + token.length;
    if (token === "}" || token === "]") {
      if (parent === top) break;
      const contents = siblings.map(({ name = "", content }) => name + content);
      parent.content += `${isInObject ? contents.sort() : contents}${token}`;
      parent.end = end;
      open.pop();
      continue;
    }
    const content = canonical(token);
    const name = siblings.length % 2 === 0 ? content : `${siblings.at(-1)!.name}:`;
    const parts = token === "{" || token === "[" ? [] : undefined;
    siblings.push({ start, end, content, parts, name: isInObject ? name : undefined });
    if (parts) open.push(siblings.at(-1)!);
  }
  return top.parts![0];
}

function canonical(token: string): string {
  try {
    return JSON.stringify(JSON.parse(token));
  } catch {
    return token;
  }
}
