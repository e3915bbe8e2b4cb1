/**
 * To keep the names of functions, esbuild puts calls of its helper `__name` into their enclosing functions. Packages
 * compile the text of a function again, or write it into their output, and the helper does not exist there.
 */

const DEFINITION = /^var __name = .*;$/m;
const NESTED_CALL = /^ +.*\b__name\(/m;
const CALLS = String.raw`/(^ *|\/\* @__PURE__ \*\/ )__name\(/gm`;
const INLINED = `'$1((f, value) => Object.defineProperty(f, "name", { value, configurable: true }))('`;

/** Makes `toString` write the helper out. It adds no line, so the source map stays valid. */
export function withSelfContainedFunctions(bundle: string): string {
  if (!NESTED_CALL.test(bundle)) return bundle;
  // A proxy still looks like a built-in function to the packages that check.
  // esbuild does not see this code, so the bundle may have variables of its own with the names of these globals.
  const patch = "{ const { Function, Proxy, Reflect } = globalThis; " +
    "Function.prototype.toString = new Proxy(Function.prototype.toString, " +
    `{ apply: (text, f) => Reflect.apply(text, f, []).replace(${CALLS}, ${INLINED}) }); }`;
  return bundle.replace(DEFINITION, (definition) => `${definition} ${patch}`);
}
