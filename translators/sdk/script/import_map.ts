import { join } from "node:path";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { foldersUpFrom, type ProjectPackages } from "./project_packages.ts";

/**
 * The flags with which Deno finds the packages of a project's package.json, and needs no node_modules for them. None if the
 * project has an import map of its own, which they would replace.
 */
export async function importMapFlags(project: ProjectPackages, temporary: string): Promise<string[]> {
  const folders = foldersUpFrom(project.folder).filter((folder) => isWithin(folder, project.top));
  for (const path of folders.flatMap((folder) => [join(folder, "deno.json"), join(folder, "deno.jsonc")])) {
    const config = await ignoreErrno(["ENOENT"], Deno.readTextFile(path));
    if (/"(imports|importMap)"/.test(config ?? "")) return [];
  }
  const imports: Record<string, string> = {};
  for (const [name, target] of Object.entries(project.imports)) {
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
