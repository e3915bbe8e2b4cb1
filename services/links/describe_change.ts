import { concatenate } from "../../lib/concatenate.ts";
import { changesOf, linesOf } from "../../state/text/mod.ts";
import type { Found, Side } from "./sides.ts";

const TEXT_BYTES_MAX = 256 * 1024;
const CONTEXT_LINES = 3;

/** A path on one side. */
type SidePath = readonly [Side, string];

/** The lines that show how a file would change: its kind and mode, then a unified diff. */
export async function describeChange(old: SidePath, next: SidePath): Promise<string[]> {
  const before = await old[0].find(old[1]);
  const after = await next[0].find(next[1]);
  const was = await summaryOf(old, before);
  const is = await summaryOf(next, after);
  const head = was === is ? [] : [`was ${was}, becomes ${is}`];
  const texts = [await textOf(old, before), await textOf(next, after)];
  if (texts[0] === undefined || texts[1] === undefined) {
    return [...head, `binary or above ${TEXT_BYTES_MAX / 1024} KiB: compare it with ${next[1]}`];
  }
  return [...head, ...unifiedDiff(texts[0], texts[1])];
}

export function unifiedDiff(oldText: string, newText: string): string[] {
  const before = linesOf(oldText);
  const changes = changesOf(before, linesOf(newText));
  const out: string[] = [];
  const marked = (mark: string, lines: readonly string[]) =>
    lines.flatMap((line) =>
      line.endsWith("\n") ? [mark + line.slice(0, -1)] : [mark + line, "\\ No newline at end of file"]
    );
  const range = (start: number, count: number) => `${count === 0 ? start : start + 1},${count}`;
  let shift = 0;
  for (let i = 0; i < changes.length;) {
    const first = Math.max(0, changes[i].start - CONTEXT_LINES);
    const parts: string[][] = [];
    let at = first;
    let growth = 0;
    do {
      const { start, end, lines } = changes[i++];
      parts.push(
        marked(" ", before.slice(at, start)),
        marked("-", before.slice(start, end)),
        marked("+", lines),
      );
      growth += lines.length - (end - start);
      at = end;
    } while (i < changes.length && changes[i].start - at <= 2 * CONTEXT_LINES);
    const last = Math.min(before.length, at + CONTEXT_LINES);
    parts.push(marked(" ", before.slice(at, last)));
    out.push(`@@ -${range(first, last - first)} +${range(first + shift, last - first + growth)} @@`);
    for (const line of parts.flat()) out.push(line);
    shift += growth;
  }
  return out;
}

async function summaryOf([side, path]: SidePath, found: Found | undefined): Promise<string> {
  if (!found) return "absent";
  if (found.kind === "symlink") return `a symlink to ${await side.readlink(path)}`;
  return `a ${found.kind === "special" ? "special file" : found.kind} of mode ${found.mode.toString(8)}`;
}

/** Undefined for a file that cannot be shown. */
async function textOf([side, path]: SidePath, found: Found | undefined): Promise<string | undefined> {
  // A folder that is renamed or removed is one change, so its names are its text.
  if (found?.kind === "directory") return (await side.list(path)).sort().map((name) => `${name}\n`).join("");
  if (found?.kind !== "file") return "";
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const piece of side.read(path)) {
    if ((length += piece.byteLength) > TEXT_BYTES_MAX || piece.includes(0)) return undefined;
    parts.push(piece.slice());
  }
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(concatenate(parts));
}
