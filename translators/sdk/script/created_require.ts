/** esbuild follows only the global `require`, so this turns the one from `createRequire(import.meta.url)` into calls of that. */
import type { Loader, PluginBuild } from "esbuild";

const STRING = String.raw`(?:"[^"\\\n]+"|'[^'\\\n]+')`;
const OWN_PLACE = String.raw`(?:import\.meta\.(?:url|filename)|__filename)`;
/** Rollup writes a long expression for `import.meta.url` in CommonJS. */
const OWN_ARGUMENT = String.raw`\(\s*(?:${OWN_PLACE}\s*[)?|]|[^;\n]{0,200}pathToFileURL\(__filename\))`;
const EXPORTS_REQUIRE = /\bexport\s*(?:\{[^}]*\brequire\b|(?:const|let|var)\s+require\b)/;

/** Undefined if the source makes no `require` for its own place. It adds no line, so errors name the right one. */
export async function withCreatedRequires(
  source: string,
  loader: Loader,
  esbuild: PluginBuild["esbuild"],
): Promise<string | undefined> {
  if (!source.includes("createRequire") || EXPORTS_REQUIRE.test(source)) return undefined;
  const aliases = Array.from(source.matchAll(/\bcreateRequire(?: as |: ?)([\w$]+)/g), ([, name]) => name);
  const names = ["createRequire", ...aliases].map((name) => RegExp.escape(name)).join("|");
  const callee = String.raw`(?:\(0, ?[\w$]+\.createRequire\)|(?:[\w$]+\.)?(?:${names}))`;
  const assigned = String
    .raw`(?<name>[\w$]+)(?<equals>\s*=\s*(?:/\*[^*]*\*/\s*)?)(?=${callee}${OWN_ARGUMENT})`;
  const calledAtOnce = String.raw`${callee}\(${OWN_PLACE}\)(?=\(|\.resolve\()`;
  const creations = new RegExp(
    String.raw`(?<![\w$.])(?:${calledAtOnce}|${assigned}(?!${calledAtOnce}))`,
    "g",
  );
  const inCode = await offsetsInCode(source, creations, loader, esbuild);
  if (inCode.size === 0) return undefined;
  let isUnshadowed = false;
  const changed = source.replace(creations, (text, name: string | undefined, equals, offset: number) => {
    if (!inCode.has(offset)) return text;
    if (name === undefined) return "require";
    if (name !== "require") return `${name}${equals}${requireFor(source, name)} || `;
    if (!/\b(?:const|let|var)\s+$/.test(source.slice(Math.max(offset - 20, 0), offset))) return text;
    // With another name for the variable, the file's calls reach the global.
    isUnshadowed = true;
    return `lux9$require${equals}true || `;
  });
  if (!isUnshadowed) return changed;
  // A package that esbuild has bundled calls `require` through this helper.
  return changed.replace(new RegExp(String.raw`(?<![\w$.])__require(?=\(${STRING}\))`, "g"), "require");
}

/** Code for a function that knows the names which the source passes to `variable`. Its calls stay, since an inner variable may have that name too. */
function requireFor(source: string, variable: string): string {
  const functionFor = (member: string) => {
    const calls = new RegExp(
      String.raw`(?<![\w$.])${RegExp.escape(variable + member)}\(\s*(${STRING})\s*\)`,
      "g",
    );
    const names = new Set(Array.from(source.matchAll(calls), ([, name]) => name));
    const cases = [...names].map((name) => `case ${name}: return require${member}(${name});`);
    return `(name) => { switch (name) { ${cases.join(" ")} } return require${member}.call(null, name); }`;
  };
  return `globalThis.Object.assign(${functionFor("")}, { resolve: ${functionFor(".resolve")} })`;
}

/** The offsets of the matches that are not in a string or a comment. Only there does esbuild replace a mark. */
async function offsetsInCode(
  source: string,
  pattern: RegExp,
  loader: Loader,
  esbuild: PluginBuild["esbuild"],
): Promise<Set<number>> {
  const marked = source.replace(
    pattern,
    (_, name, equals, offset) =>
      name === undefined ? `lux9$mark(${offset})` : `${name}${equals}lux9$mark(${offset}) || `,
  );
  if (marked === source) return new Set();
  // The build itself reports a file that does not parse.
  const { code } = await esbuild.transform(marked, { loader, define: { "lux9$mark": "lux9$code" } })
    .catch(() => ({ code: "" }));
  return new Set(Array.from(code.matchAll(/lux9\$code\(([\de]+)\)/g), ([, offset]) => Number(offset)));
}
