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

async function readPackage(folder: string): Promise<z.infer<typeof PACKAGE> | undefined> {
  const path = join(folder, "package.json");
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(path));
  try {
    return text === undefined ? undefined : PACKAGE.parse(JSON.parse(text.trim()));
  } catch (thrown) {
    throw new NineError("EINVAL", `${path} is not a valid package.json: ${reasonOf(thrown)}`);
  }
}
