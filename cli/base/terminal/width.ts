type StringWidth = typeof import("string-width").default;

let stringWidth: StringWidth | undefined;

/** The columns that a text takes on a terminal: two for a CJK character or an emoji, none for an accent or a colour code. */
export function widthOf(text: string): number {
  return /[^ -~]/.test(text) ? (stringWidth ??= load())(text) : text.length;
}

/** Loading takes 60 ms, and most tables are ASCII. `require` loads it without making every caller asynchronous. */
function load(): StringWidth {
  const { createRequire } = globalThis.process.getBuiltinModule("node:module");
  const { fileURLToPath } = globalThis.process.getBuiltinModule("node:url");
  return createRequire(import.meta.url)(fileURLToPath(import.meta.resolve("string-width"))).default;
}
