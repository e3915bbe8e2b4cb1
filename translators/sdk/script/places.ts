import type { SourceLocations } from "../../script/mod.ts";

export const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/**
 * The lines of a source map (ECMA-426), without the columns of the sources and without the segments that stay in a line.
 * The code of the file `hidden` gets no place, so that its errors name its caller.
 */
export function placesOf(files: readonly string[], mappings: string, hidden?: string): SourceLocations {
  let file = 0;
  let line = 1;
  const lines = mappings.split(";").map((segments) => {
    const row: number[] = [];
    let column = 0;
    for (const segment of segments.split(",").filter(Boolean)) {
      const [columnStep, fileStep, lineStep] = numbersOf(segment);
      column += columnStep;
      if (fileStep === undefined) continue;
      file += fileStep;
      line += lineStep;
      if (hidden !== undefined && files[file] === hidden) continue;
      if (row.at(-2) !== file || row.at(-1) !== line) row.push(column, file, line);
    }
    return row;
  });
  return { files, lines };
}

/** Each digit has five bits and says by its sixth whether more follow. The lowest bit of a number is its sign. */
function numbersOf(segment: string): number[] {
  const numbers: number[] = [];
  let value = 0;
  let shift = 0;
  for (const char of segment) {
    const digit = BASE64.indexOf(char);
    value |= (digit & 31) << shift;
    shift += 5;
    if (digit & 32) continue;
    numbers.push(value & 1 ? -(value >>> 1) : value >>> 1);
    value = 0;
    shift = 0;
  }
  return numbers;
}
