import { join } from "node:path";
import { z } from "zod";
import { ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";

const VERSIONS = z.record(z.string(), z.string()).optional();
const PACKAGE = z.object({
  version: z.string().optional(),
  dependencies: VERSIONS,
  devDependencies: VERSIONS,
});

/** An import map for the packages that the folder's package.json lists. A version in node_modules wins over the listed range. */
export async function packageImports(folder: string): Promise<Record<string, string>> {
  const listed = await readPackage(folder);
  const imports: Record<string, string> = {};
  for (const [name, range] of Object.entries({ ...listed?.devDependencies, ...listed?.dependencies })) {
    // Paths and URLs are not in the registry, where a stranger may have the same name.
    if (/[:/]/.test(range)) continue;
    const installed = await readPackage(join(folder, "node_modules", name));
    imports[name] = imports[`npm:${name}`] = `npm:${name}@${installed?.version ?? range}`;
  }
  return imports;
}

/**
 * The flags with which Deno finds the packages of a project's package.json, and needs no node_modules for them. None if the
 * project has an import map of its own, which they would replace.
 */
export async function importMapFlags(folder: string, temporary: string): Promise<string[]> {
  for (const name of ["deno.json", "deno.jsonc"]) {
    const config = await ignoreErrno(["ENOENT"], Deno.readTextFile(join(folder, name)));
    if (/"(imports|importMap)"/.test(config ?? "")) return [];
  }
  const imports: Record<string, string> = {};
  for (const [name, target] of Object.entries(await packageImports(folder))) {
    // deno.lock has the versions of these.
    if (name.startsWith("npm:")) continue;
    imports[name] = target;
    imports[`${name}/`] = `${target.replace("npm:", "npm:/")}/`;
  }
  if (Object.keys(imports).length === 0) return [];
  const path = join(temporary, "imports.json");
  await Deno.writeTextFile(path, JSON.stringify({ imports }));
  return [`--import-map=${path}`];
}

async function readPackage(folder: string): Promise<z.infer<typeof PACKAGE> | undefined> {
  const path = join(folder, "package.json");
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(path));
  try {
    return text === undefined ? undefined : PACKAGE.parse(JSON.parse(text.trim()));
  } catch (thrown) {
    throw new NineError("EINVAL", `${path} is not a valid package.json: ${reasonOf(thrown)}`);
  }
}
