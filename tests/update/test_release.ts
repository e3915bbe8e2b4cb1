/** Releases of a few small files that run this checkout under another version, so that making and spreading them costs nothing. */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { FORMAT, THIN_FORMAT } from "../../state/store/schema.ts";

const CHECKOUT = new URL("../../", import.meta.url);

/** Changes to source files, by path. */
export type Patches = Readonly<Record<string, (source: string) => string>>;

const afterStart = (code: string): Patches => ({
  "services/node.ts": (source) => replaced(source, "    return {\n      addresses:", `${code}\n$&`),
});

export const FAULTS = {
  "does not load": { "services/node.ts": (source) => `${source}\nthrow new Error("broken at load");` },
  "crashes": afterStart(`setTimeout(() => { throw new Error("broken at work"); }, 100);`),
  "hangs": afterStart("setTimeout(() => { for (;;); }, 100);"),
  "loses the network": {
    "services/mesh/node_mesh.ts": (source) => replaced(source, /^ *mesh\.start\(\)\.catch.*$/m, ""),
  },
} as const satisfies Record<string, Patches>;

export const NEXT_FORMAT = Math.max(FORMAT, THIN_FORMAT) + 1;

/** Raises the storage format to `NEXT_FORMAT`. */
export const MIGRATION: Patches = {
  "state/store/schema.ts": (source) =>
    replaced(
      source,
      /^\];$/m,
      `${'"SELECT 1",'.repeat(NEXT_FORMAT - FORMAT - 1)} "CREATE TABLE later(id INTEGER)",\n];`,
    )
      .replace(/FORMAT = \d+;/, `FORMAT = ${NEXT_FORMAT};`),
};

/** Writes a release for `lux9 release publish`. It uses this checkout's packages and wasmtime, since an older keeper has others. */
export function writeTestRelease(folder: string, version: string, patches: Patches = {}): string {
  const write = (path: string, text: string, mode = 0o644) => {
    Deno.mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
    Deno.writeTextFileSync(`${folder}/${path}`, text, { mode });
  };
  const pathOf = (path: string) => fileURLToPath(new URL(path, CHECKOUT));
  const { imports } = JSON.parse(Deno.readTextFileSync(pathOf("deno.json")));
  const all: Patches = {
    "cli/version.ts": () => `export const VERSION = "${version}";\n`,
    "state/store/schema.ts": (source) => source,
    ...patches,
  };
  for (const [path, patch] of Object.entries(all)) {
    const original = new URL(path, CHECKOUT);
    const source = patch(Deno.readTextFileSync(original));
    write(path, source.replace(/"(\.\.?\/[^"]+\.ts)"/g, (_, relative) => `"${new URL(relative, original)}"`));
    imports[original.href] = `./${path}`;
  }
  write("deno.json", JSON.stringify({ imports, nodeModulesDir: "none", lock: pathOf("deno.lock") }));
  write("cli/main.ts", "");
  const command = `'${Deno.execPath()}' run --quiet -A --cached-only --config "\${0%/*}/deno.json"`;
  const exports = ["DENO_DIR", "LUX9_WASMTIME_INSTALLED"].filter((name) => Deno.env.has(name))
    .map((name) => `export ${name}='${Deno.env.get(name)}'\n`).join("");
  write("lux9", `#!/bin/sh\n${exports}exec ${command} '${pathOf("cli/main.ts")}' "$@"\n`, 0o755);
  return folder;
}

export function replaced(source: string, pattern: string | RegExp, replacement: string): string {
  const result = source.replace(pattern, replacement);
  if (result === source) throw new Error(`The source no longer has ${pattern}`);
  return result;
}
