/**
 * Node runs a CommonJS file in sloppy mode, unless the file says "use strict". A bundle is one ES module, in which all code
 * is strict, and JavaScript has no way back from that. So the interpreter has a directive of its own for it.
 */
import { Buffer } from "node:buffer";
import type { Location, Message } from "esbuild";

/** tools/gallery/quickjs_patches.ts gives it its meaning. */
const DIRECTIVE = '"lux9 sloppy";';
/** The function that esbuild puts around a CommonJS file, below a comment with the input's name. */
const WRAPPER = /^\/\/ (.+)\nvar [\w$]+ = __commonJS\w*\(\{\n {2}["'`].*\) \{$/gm;
const WITH_HEAD = /^with((?:\s|\/\*[^]*?\*\/|\/\/.*)*)\(/;
/** A loop has the same grammar. The direct `eval` keeps esbuild from renaming the variables, which the object may hide. */
const DISGUISE = "(lux9$with[eval(0)] in ";
/** esbuild breaks the line around a comment. */
const PRINTED_DISGUISE = /for \(\s*lux9\$with\[eval\(0\)\] in/g;

/** Marks the chosen inputs as sloppy, and restores their `with` statements. It adds no line, so the source map stays valid. */
export function withSloppyMode(bundle: string, inputs: ReadonlySet<string>): string {
  return bundle.replace(WRAPPER, (head, input) => inputs.has(input) ? `${head} ${DIRECTIVE}` : head)
    .replace(PRINTED_DISGUISE, (head) => `with(${head.slice("for (".length).replace(/\S/g, " ")}`);
}

/** With TypeScript's option `strict`, esbuild would write "use strict" into every file. Of two equal keys, it takes the first. */
export function withoutAlwaysStrict(config: string): string {
  return config.replace(/"compilerOptions"\s*:\s*\{/g, '$&"alwaysStrict": false,');
}

/** esbuild takes a file without imports and exports for an ES module, unless the file names `module`. */
export function asCommonJs(source: string): string {
  return `${source}\n;module;`;
}

/** Whether esbuild refuses code only because the bundle is an ES module. It says so only in the text. */
export function needsSloppyMode({ text }: Message): boolean {
  return text.endsWith('"esm" output format due to strict mode');
}

/** Hides the `with` statements at these places from esbuild. Other places stay as they are. */
export function withDisguisedStatements(source: string, places: readonly Location[]): string {
  const lines = source.split(/(?<=\n|\r(?!\n)|[\u2028\u2029])/);
  // esbuild counts lines from 1, and columns in bytes.
  const offsets = places.map(({ line, column }) =>
    lines.slice(0, line - 1).join("").length + Buffer.from(lines[line - 1]).toString("utf8", 0, column).length
  );
  return offsets.sort((a, b) => b - a).reduce(
    (text, at) => text.slice(0, at) + text.slice(at).replace(WITH_HEAD, (_, gap) => `for${gap}${DISGUISE}`),
    source,
  );
}
