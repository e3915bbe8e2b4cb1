import { dirname } from "node:path";
import { LUX9_IMPORTS } from "../../sdk/launch/mod.ts";
import { VERSION } from "../version.ts";

/**
 * Writes modules into a project's `.lux9` that lead to this installation, and returns the imports for its deno.json. git ignores
 * that folder, so the project itself names no path of this machine.
 */
export async function linkLibrary(project: string): Promise<Record<string, string>> {
  const imports: Record<string, string> = {};
  for (const [name, url] of Object.entries(LUX9_IMPORTS)) {
    imports[name] = `./.lux9/${name}.ts`;
    const file = `${project}/${imports[name]}`;
    // Later updates remove the folder of this version.
    const lasting = url.replace(`/versions/${VERSION}/`, "/versions/current/");
    await Deno.mkdir(dirname(file), { recursive: true });
    await Deno.writeTextFile(file, `export * from ${JSON.stringify(lasting)};\n`);
  }
  await Deno.writeTextFile(`${project}/.lux9/.gitignore`, "*\n");
  return imports;
}
