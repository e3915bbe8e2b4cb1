/** Finds the globals that each file of a bundle uses. A trial build renames them, since only esbuild knows which names are local. */

/** Buffer has a polyfill. The sandbox has none of the others, and nothing can stand in for them. */
const NAMES = ["Buffer", "document", "WebAssembly", "Intl", "fetch", "XMLHttpRequest"] as const;

export type GlobalName = typeof NAMES[number];

const markOf = (name: string): string => `lux9$${name}$`;

/** esbuild's option `define` for the trial build. */
export const MARKS: Readonly<Record<string, string>> = Object.fromEntries(
  [...NAMES, "window"].map((name) => [name, markOf(name)]),
);
/** A test for Buffer protects the uses in so many lines after it. */
const GUARDED_LINES = 8;

/**
 * For each input that has code in the trial build, the globals that it uses without testing for them. A file that tests for
 * one has a way to do without it. Buffer is judged by each use.
 */
export function neededGlobals(bundle: string, inputs: ReadonlySet<string>): Map<string, Set<GlobalName>> {
  const needed = new Map<string, Set<GlobalName>>();
  for (const [input, lines] of linesByInput(bundle, inputs)) {
    needed.set(input, new Set(NAMES.filter((name) => hasUnguardedUse(lines, name))));
  }
  return needed;
}

/** The inputs that name the global Buffer at all. One that only tests for it would take another way than in Node without it. */
export function namingBuffer(bundle: string, inputs: ReadonlySet<string>): string[] {
  const name = new RegExp(
    `${RegExp.escape(markOf("Buffer"))}|\\b(globalThis|global|self|window\\$?)\\??\\.Buffer\\b`,
  );
  return [...linesByInput(bundle, inputs)]
    .flatMap(([input, lines]) => lines.some((line) => name.test(line)) ? [input] : []);
}

/** The inputs that use `document` or `window` outside any function or block, and so cannot even be loaded. */
export function loadingWithDocument(bundle: string, inputs: ReadonlySet<string>): Set<string> {
  const found = [...linesByInput(bundle, inputs)].filter(([, lines]) => {
    // esbuild wraps a module that is loaded on demand in a function.
    const topLevel = lines.some((line) => / = __(commonJS|esm)\(\{$/.test(line)) ? /^ {4}\S/ : /^\S/;
    return lines.some((line) => topLevel.test(line) && line.split("=>")[0].includes(markOf("document"))) ||
      [...lines.filter((line) => topLevel.test(line)), ...topOfUmdFactory(lines)].some(surelyUsesPage);
  });
  return new Set(found.map(([input]) => input));
}

/** A UMD wrapper calls its factory at once, so the factory's outermost statements run while the module loads. */
function topOfUmdFactory(lines: readonly string[]): string[] {
  const start = lines.findIndex((line) => /^ {4}\}\)\(.*\bfunction\(.*\) \{$/.test(line));
  return start < 0 ? [] : lines.slice(start).filter((line) => /^ {6}\S/.test(line));
}

/** Only the start of a statement is sure to be evaluated. */
function surelyUsesPage(line: string): boolean {
  const [start] = line.split(/=>|\?|&&|\|\||\btypeof\b/);
  return start.includes(markOf("document")) || start.includes(markOf("window"));
}

function hasUnguardedUse(lines: readonly string[], name: GlobalName): boolean {
  const mark = markOf(name);
  const uses = lines.flatMap((line, i) => line.includes(mark) ? [i] : []);
  const test = new RegExp(`typeof ${RegExp.escape(mark)}(?![.?])`);
  const tests = uses.filter((i) => test.test(lines[i]));
  if (name !== "Buffer") return uses.length > 0 && tests.length === 0;
  return uses.some((use) => !tests.some((test) => test <= use && use <= test + GUARDED_LINES));
}

/** esbuild writes a comment with an input's name above each piece of its code. */
export function linesByInput(bundle: string, inputs: ReadonlySet<string>): Map<string, string[]> {
  const byInput = new Map<string, string[]>();
  let lines: string[] = [];
  for (const line of bundle.split("\n")) {
    if (line.startsWith("// ") && inputs.has(line.slice(3))) lines = byInput.getOrInsert(line.slice(3), []);
    else lines.push(line);
  }
  return byInput;
}
