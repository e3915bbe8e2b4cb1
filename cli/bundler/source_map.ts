import { BASE64, placesOf } from "../../translators/sdk/script/places.ts";
import { PACKAGE_FILE } from "./packages.ts";

/**
 * Reduces a source map (ECMA-426) to files and lines. Deno reads a module's map when the first error passes through the
 * module, and keeps it. With columns, the maps cost a mesh node 7 MB.
 */
export function linesOnly(sourceMap: string): string {
  const { sources, mappings }: { sources: string[]; mappings: string } = JSON.parse(sourceMap);
  // Each number is the step from the previous segment. Only the bundle's column starts again in each of its lines.
  let lastFile = 0;
  let lastLine = 1;
  const rows = placesOf(sources, mappings).lines.map((places) => {
    const segments: string[] = [];
    let lastColumn = 0;
    for (let at = 0; at < places.length; at += 3) {
      const [column, file, line] = places.slice(at, at + 3);
      segments.push([column - lastColumn, file - lastFile, line - lastLine, 0].map(encodeNumber).join(""));
      lastColumn = column;
      lastFile = file;
      lastLine = line;
    }
    return segments.join(",");
  });
  return JSON.stringify({
    version: 3,
    sources: sources.map(nameInTraces),
    names: [],
    mappings: rows.join(";"),
  });
}

/** A package's file is `npm:NAME@VERSION/PATH`, since its folder differs between machines. */
function nameInTraces(source: string): string {
  const [, id, path] = PACKAGE_FILE.exec(decodeURIComponent(source)) ?? [];
  return id ? `npm:${id}/${path}` : source;
}

/** Base64 VLQ: the lowest bit is the sign. Each digit has five bits, and says by its sixth whether more follow. */
function encodeNumber(value: number): string {
  let rest = value < 0 ? (-value << 1) | 1 : value << 1;
  let digits = "";
  for (; rest >= 32; rest >>>= 5) digits += BASE64[(rest & 31) | 32];
  return digits + BASE64[rest];
}
