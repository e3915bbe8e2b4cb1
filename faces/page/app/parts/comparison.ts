import { fileUrl, hasStatus, read, TEXT_BYTES_MAX } from "../base/api.ts";
import { diffLines } from "../base/diff.ts";
import { type Child, div, h } from "../base/dom.ts";
import { explainBreak } from "../base/explain_break.ts";
import { decode, type Decoded } from "../base/text.ts";
import { plural } from "../base/words.ts";
import { empty, note, scroller } from "./controls.ts";
import { preview } from "./preview.ts";

const CONTEXT_LINES = 4;
const ROWS_MAX = 3000;
type Titles = readonly [string, string];

export interface Version {
  readonly path: string;
  readonly etag?: string;
  /** Absent for a file that is not text, or too long. */
  readonly decoded?: Decoded;
}

/** Undefined where there is no such file. */
export async function readVersion(path: string, signal?: AbortSignal): Promise<Version | undefined> {
  try {
    const { bytes, isCut, headers } = await read(fileUrl(path), TEXT_BYTES_MAX, signal).catch(explainBreak);
    // A proxy that compresses makes the tag weak.
    return {
      path,
      etag: headers.get("ETag")?.replace(/^W\//, ""),
      decoded: isCut ? undefined : decode(bytes),
    };
  } catch (thrown) {
    if (!hasStatus(thrown, 404)) throw thrown;
  }
}

/** Two versions of the file `as`, side by side: texts by lines, others by their previews. */
export async function comparison(
  versions: readonly (Version | undefined)[],
  titles: Titles,
  as: string,
  signal: AbortSignal,
): Promise<Child> {
  const [left, right] = versions;
  if (left?.decoded && right?.decoded) return textComparison(left.decoded.text, right.decoded.text, titles);
  const shown = await Promise.all(
    versions.map((one) => one ? preview(one.path, signal, as) : empty("file", "No file")),
  );
  return div("halves", shown.map((one, i) => div("", div("bar-title", titles[i]), one)));
}

export function textComparison(leftText: string, rightText: string, titles: Titles): Child {
  const rows: HTMLElement[] = [];
  const gap = (text: string) => h("tr", {}, h("td", { colspan: 2, class: "gap" }, text));
  for (const { isSame, left, right } of diffLines(leftText, rightText)) {
    const side = (line: string | undefined, tag: "del" | "ins") =>
      line === undefined || isSame ? h("td", {}, line) : h("td", { class: tag }, h(tag, {}, line));
    const hidden = isSame ? left.length - 2 * CONTEXT_LINES : 0;
    for (let i = 0; i < Math.max(left.length, right.length) && rows.length < ROWS_MAX; i++) {
      if (i === CONTEXT_LINES && hidden > 1) {
        rows.push(gap(plural(hidden, "equal line")));
        i += hidden;
      }
      rows.push(h("tr", {}, side(left[i], "del"), side(right[i], "ins")));
    }
  }
  if (rows.length >= ROWS_MAX) rows.push(gap("The rest is not shown"));
  return [
    leftText === rightText && note("Both have the same text."),
    scroller(
      "Differences",
      h(
        "table",
        { class: "diff" },
        h("thead", {}, h("tr", {}, titles.map((title) => h("th", { scope: "col" }, title)))),
        h("tbody", {}, rows),
      ),
    ),
  ];
}
