/** Packages hide a `require` of Node's modules from bundlers, and catch its failure. Their results then differ from Node's. */
import { SUPPLIED } from "./polyfills.ts";

const ALIAS = /\b(?:var|let|const)\s+([\w$]+)\s*=\s*require\s*;/;
/** The end of esbuild's stand-in for `require`. */
const FAILURE = `throw Error('Dynamic require of "' + x + '" is not supported');`;
/** Browserify's loader tries this for the modules that a browser variant, such as JSZip's, has left out on purpose. */
const BROWSERIFY_FALLBACK =
  /(?:"function" == typeof __require|typeof __require == "function") && __require\b(?![(.])/g;

/** Turns `var load = require; load("buffer")` into a call that esbuild follows. Undefined if the source has no such call. */
export function withPlainRequires(source: string): string | undefined {
  const alias = ALIAS.exec(source)?.[1];
  if (!alias) return undefined;
  const calls = new RegExp(
    `(?<![\\w$.])${RegExp.escape(alias)}(\\(\\s*["'](?:node:)?([\\w/]+)["']\\s*\\))`,
    "g",
  );
  const plain = source.replace(
    calls,
    (call, rest, name) => SUPPLIED.includes(name) ? `require${rest}` : call,
  );
  return plain === source ? undefined : plain;
}

/** Makes any other dynamic `require` of a supplied module or a local file leave a note. It adds no line, so the source map stays valid. */
export function withRequireNotes(bundle: string): string {
  const isSupplied = `${JSON.stringify(SUPPLIED)}.includes(\`\${x}\`.replace("node:", ""))`;
  const isFile = "/^\\.\\.?\\//.test(x)";
  const note =
    "`Scripts have no dynamic require of ${x}, which this one tried: its result may differ from Node's`";
  return bundle.replace(BROWSERIFY_FALLBACK, (test) => "false".padEnd(test.length))
    .replace(FAILURE, () => `if (${isSupplied} || ${isFile}) globalThis.console.error(${note}); ${FAILURE}`);
}
