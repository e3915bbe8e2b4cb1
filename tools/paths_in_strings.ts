/** Workers, processes and lazy imports are named in strings, which the type check cannot follow when a file moves. */
import { dirname, join } from "node:path";
import { exists, PROGRAM_ROOT } from "../os/mod.ts";
import { ORDER, UNCHECKED } from "./import_rules.ts";
import type { Violation } from "./imports.ts";

const BY_META =
  /(?<=new URL\(")[\w./-]+(?=", import\.meta\.url)|(?<=import\.meta\.resolve\(")\.[\w./-]+(?=")/;
const RELATIVE = /(?<=(?<!from )")\.\.?\/[\w./-]+\.ts(?=")/;
const FROM_ROOT = new RegExp(`(?<=")(?<top>${ORDER.join("|")})/[\\w./-]+\\.ts(?=")`);

/** The paths in a file's strings that lead nowhere, or that find the program's root by the file's own depth. */
export function brokenPaths(file: string, source: string): Violation[] {
  // In a browser, these are addresses of the page.
  if (/^faces\/page\/(app|worker)\//.test(file)) return [];
  // The bundler's tests hold the source of other programs.
  if (/\/(bundler\/relocate|bundled_modules)_test\.ts$/.test(file)) return [];
  const isShipped = !UNCHECKED.test(file);
  // Tests also name files that they make.
  const forms = isShipped ? [BY_META, RELATIVE, FROM_ROOT] : [BY_META];
  return [...source.matchAll(new RegExp(forms.map((form) => form.source).join("|"), "g"))].flatMap(
    (found) => {
      const target = found.groups?.top ? found[0] : join(dirname(file), found[0], ".");
      const reason = target === "." && isShipped && file !== "os/mod.ts"
        ? "use PROGRAM_ROOT of os/mod.ts"
        : !target.startsWith(".lux9") && !exists(join(PROGRAM_ROOT, target)) && `${target} does not exist`;
      if (!reason) return [];
      const lines = source.slice(0, found.index).split("\n");
      return [{ file, line: lines.length, column: lines.at(-1)!.length, specifier: found[0], reason }];
    },
  );
}
