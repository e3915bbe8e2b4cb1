/**
 * With `LUX9_GC=1` in the environment: collects all garbage, so that native use of memory that JavaScript has
 * dropped fails at once and every time. Tests run so; it is far too slow for anything else.
 */
export const collectGarbage: (() => void) | undefined = Deno.env.get("LUX9_GC") === "1"
  ? collector()
  : undefined;

function collector(): () => void {
  process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  return process.getBuiltinModule("node:vm").runInNewContext("gc");
}
