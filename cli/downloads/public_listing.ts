import { fileURLToPath } from "node:url";
import { npmSettings } from "../../lib/registries/mod.ts";
import { runDeno } from "./run_deno.ts";

const LIBRARY = "npm:@socketregistry/packageurl-js@1.4.3";
/** Pins the library's hash. */
const LOCK = fileURLToPath(import.meta.resolve("./public_listing.lock"));

/**
 * The page of a Python project in the public index. Lux9 names packages, and leaves the addresses of registries to their clients.
 * Without pip, a library for package URLs takes that part. Few machines need it, so it is fetched into `temporary` when one does.
 */
export async function publicListing(project: string, version: string, temporary: string): Promise<URL> {
  const program = `${temporary}/listing.js`;
  await Deno.writeTextFile(
    program,
    `import { PackageURL, UrlConverter } from "${LIBRARY}";
    console.log(UrlConverter.toDownloadUrl(PackageURL.fromString(Deno.args[0])).url);`,
  );
  const flags = ["-A", "--no-config", "--frozen", `--lock=${LOCK}`];
  const printed = await runDeno(
    ["run", ...flags, program, `pkg:pypi/${project}@${version}`],
    await npmSettings(),
    temporary,
    {
      DENO_DIR: `${temporary}/listing-cache`,
    },
  );
  return new URL(printed.trim());
}
