/**
 * Gives a script `process`, `global`, `__dirname` and `__filename`. A test such as `typeof process` still finds none of them,
 * because a package would then take the sandbox for Node, and try I/O.
 */

/** node/globals.js.txt declares it. */
const OBJECT = "lux9$globals";
const TEST = new RegExp(`typeof ${RegExp.escape(OBJECT)}\\.(\\w+)(?![\\w.?[(])`, "g");

/** For esbuild's option `define`, which leaves local variables of these names alone. */
export const NODE_GLOBALS: Readonly<Record<string, string>> = Object.fromEntries(
  ["process", "global", "__dirname", "__filename"].map((name) => [name, `${OBJECT}.${name}`]),
);

/** Lets the tests in a bundle look at the real globals again. */
export function withPlainTests(bundle: string): string {
  return bundle.replace(TEST, "typeof globalThis.$1");
}

export function usesNodeGlobals(bundle: string): boolean {
  return withPlainTests(bundle).includes(OBJECT);
}
