import { type Child, h } from "../base/dom.ts";
import { plural } from "../base/words.ts";
import { note } from "./controls.ts";

const CELLS_MAX = 10_000;
const COLUMNS_MAX = 100;

/** A table of data. A column of positive JSON numbers gets bars. */
export function table(
  header: readonly string[] | undefined,
  all: readonly (readonly unknown[])[],
  rowsMax = 1000,
): Child {
  const widest = all.reduce((most, row) => Math.max(most, row.length), header?.length ?? 1);
  const width = Math.min(widest, COLUMNS_MAX);
  const rows = all.slice(0, Math.min(rowsMax, CELLS_MAX / width));
  const tops = Array.from(
    { length: width },
    (_, i) =>
      Math.max(...rows.map(({ [i]: value }) => typeof value === "number" && value >= 0 ? value : NaN)),
  );
  return [
    h(
      "table",
      { class: "data" },
      header && h(
        "thead",
        {},
        h("tr", {}, tops.map((_, i) => header[i]?.trim() ? h("th", { scope: "col" }, header[i]) : h("td"))),
      ),
      h("tbody", {}, rows.map((row) => h("tr", {}, tops.map((top, i) => cell(row[i], top))))),
    ),
    (rows.length < all.length || width < widest) &&
    note(`Only the first ${plural(rows.length, "row")} and ${plural(width, "column")} are shown.`),
  ];
}

function cell(value: unknown, top: number): HTMLElement {
  const element = h(
    "td",
    { class: top > 0 && "bar" },
    typeof value === "string" ? value : JSON.stringify(value),
  );
  if (top > 0) element.style.setProperty("--part", `${Number(value) / top * 100}%`);
  return element;
}

/** A JSON array of objects or of arrays as a table; undefined for any other text. */
export function jsonTable(text: string, rowsMax: number): Child {
  let rows: unknown;
  try {
    // A long number would be shown rounded.
    rows = JSON.parse(
      text,
      (_key, value, context?: { source: string }) =>
        typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER ? context!.source : value,
    );
  } catch {
    return undefined;
  }
  if (!Array.isArray(rows) || rows.length === 0) return undefined;
  if (rows.every(Array.isArray)) return table(undefined, rows, rowsMax);
  if (!rows.every((row) => row !== null && typeof row === "object")) return undefined;
  const keys = [...new Set(rows.flatMap(Object.keys))].slice(0, COLUMNS_MAX + 1);
  return table(
    keys,
    rows.map((row) => keys.map((key) => Object.hasOwn(row, key) ? row[key] : undefined)),
    rowsMax,
  );
}
