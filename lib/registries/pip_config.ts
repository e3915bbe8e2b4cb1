import { exists } from "../../os/mod.ts";
import { type Environment, readSettingsFile } from "./settings_file.ts";

/** Later sections win, whichever file they are in. */
const SECTIONS = ["global", "install", "download"];

/** pip's settings for a download. The environment wins over the files. */
export async function readPipConfig(env: Environment): Promise<Map<string, string>> {
  const texts = await Promise.all(configFiles(env).map((path) => readSettingsFile(path, env)));
  const config = new Map(SECTIONS.flatMap((section) => texts.flatMap((text) => parseSection(text, section))));
  for (const [name, value] of Object.entries(env)) {
    if (name.startsWith("PIP_") && value) config.set(keyOf(name.slice("PIP_".length)), value);
  }
  return config;
}

/** Later files win. */
function configFiles(env: Environment): string[] {
  const named = env.PIP_CONFIG_FILE;
  if (named === "/dev/null") return [];
  const global = (env.XDG_CONFIG_DIRS || "/etc/xdg").split(":").map((folder) => `${folder}/pip/pip.conf`);
  global.push("/etc/pip.conf");
  const site = `${env.VIRTUAL_ENV ?? env.CONDA_PREFIX ?? "/usr"}/pip.conf`;
  if (named && exists(named)) return [...global, site, named];
  return [...global, "~/.pip/pip.conf", `${env.XDG_CONFIG_HOME || "~/.config"}/pip/pip.conf`, site];
}

/** In the format of Python's configparser, a line that is indented deeper than its key continues the value. */
export function parseSection(text: string, wanted: string): [string, string][] {
  const entries: [string, string][] = [];
  let section = "";
  let keyIndent = Infinity;
  for (const written of text.split("\n")) {
    const line = written.trim();
    if (/^($|[#;])/.test(line)) continue;
    const indent = written.search(/\S/);
    const [, key, value] = /^([^=:]+)[=:](.*)/.exec(line) ?? [];
    if (indent > keyIndent) {
      entries.at(-1)![1] += `\n${line}`;
    } else if (line.startsWith("[")) {
      section = line.slice(1, line.indexOf("]"));
      keyIndent = Infinity;
    } else if (section === wanted && key !== undefined) {
      entries.push([keyOf(key), value]);
      keyIndent = indent;
    }
  }
  return entries.map(([key, value]) => [key, value.trim()]);
}

function keyOf(name: string): string {
  return name.trim().toLowerCase().replaceAll("_", "-").replace(/^--/, "");
}
