import { decode } from "@jridgewell/sourcemap-codec";
import type { SourceLocations } from "../../script/mod.ts";

/**
 * The lines of a source map (ECMA-426), without the columns of the sources and without the segments that stay in a line.
 * The code of the files `hidden` gets no place, so that their errors name the caller.
 */
export function placesOf(files: readonly string[], mappings: string, ...hidden: string[]): SourceLocations {
  const lines = decode(mappings).map((segments) => {
    const row: number[] = [];
    for (const segment of segments) {
      if (segment.length === 1) continue;
      const [column, file, linesBefore] = segment;
      if (hidden.includes(files[file])) continue;
      const line = linesBefore + 1;
      if (row.at(-2) !== file || row.at(-1) !== line) row.push(column, file, line);
    }
    return row;
  });
  return { files, lines };
}
