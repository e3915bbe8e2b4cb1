import { dirname, join } from "node:path";
import { ignoreErrno } from "../../os/mod.ts";
import { requirementFiles } from "./python/requirements.ts";
import { ProjectPackages } from "./script/project_packages.ts";
import { pythonSources } from "./python/sources.ts";

const RELATIVE_IMPORT = /\b(?:from|import|require)[\s(]*["'](\.\.?\/[^"'\n\0]+)["']/g;

/** The files that a script without a project is built from. Some may not exist. Its folder may be huge, so it is not listed. */
export async function scriptSources(script: string): Promise<string[]> {
  if (script.endsWith(".py")) {
    return [...(await pythonSources(script)).paths, ...await requirementFiles(dirname(script))];
  }
  const paths = new Set([script, join(dirname(script), "package.json")]);
  for (const path of paths) {
    const text = await ignoreErrno(["ENOENT", "EISDIR"], Deno.readTextFile(path)) ?? "";
    for (const [, imported] of text.matchAll(RELATIVE_IMPORT)) paths.add(join(dirname(path), imported));
  }
  // The build reports a broken package.json.
  const project = await ProjectPackages.of(dirname(script)).catch(() => undefined);
  return [...paths, ...project?.files ?? []];
}
