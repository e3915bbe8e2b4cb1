import { join } from "node:path";
import type { DownloadSettings } from "./settings.ts";

/**
 * The variables that make another Deno follow the settings. Some name files, which are written into `folder`: the caller removes it
 * once that Deno has ended.
 */
export async function denoEnvironment(
  settings: DownloadSettings,
  folder: string,
): Promise<Record<string, string>> {
  const env: Record<string, string> = {
    ...settings.variables,
    DENO_TLS_CA_STORE: Deno.env.get("DENO_TLS_CA_STORE") || "system,mozilla",
  };
  if (settings.authorities !== "") {
    env.DENO_CERT = join(folder, "authorities.pem");
    await Deno.writeTextFile(env.DENO_CERT, settings.authorities);
  }
  if (settings.npmrc.size > 0) {
    // Deno reads no other .npmrc than the project's and that in HOME. The values go by variables, so that no secret is written to disk.
    const lines: string[] = [];
    for (const [key, value] of settings.npmrc) {
      const variable = `LUX9_NPMRC_${lines.length}`;
      env[variable] = value;
      lines.push(`${key}=\${${variable}}\n`);
    }
    env.HOME = folder;
    await Deno.writeTextFile(join(folder, ".npmrc"), lines.join(""));
  }
  return env;
}
