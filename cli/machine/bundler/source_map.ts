import { encode, type SourceMapSegment } from "@jridgewell/sourcemap-codec";
import { placesOf } from "../../../translators/sdk/script/places.ts";
import { PACKAGE_FILE } from "./packages.ts";

/**
 * Reduces a source map (ECMA-426) to files and lines. Deno reads a module's map when the first error passes through the
 * module, and keeps it. With columns, the maps cost a mesh node 7 MB.
 */
export function linesOnly(sourceMap: string): string {
  const { sources, mappings }: { sources: string[]; mappings: string } = JSON.parse(sourceMap);
  const rows = placesOf(sources, mappings).lines.map((places) => {
    const segments: SourceMapSegment[] = [];
    for (let at = 0; at < places.length; at += 3) {
      const [column, file, line] = places.slice(at, at + 3);
      segments.push([column, file, line - 1, 0]);
    }
    return segments;
  });
  return JSON.stringify({
    version: 3,
    sources: sources.map(nameInTraces),
    names: [],
    mappings: encode(rows),
  });
}

/** A package's file is `npm:NAME@VERSION/PATH`, since its folder differs between machines. */
function nameInTraces(source: string): string {
  const [, id, path] = PACKAGE_FILE.exec(decodeURIComponent(source)) ?? [];
  return id ? `npm:${id}/${path}` : source;
}
