import { join } from "node:path";
import { ignoreErrno } from "../../os/mod.ts";
import { type Environment, readSettingsFile } from "./settings_file.ts";

/** npm's settings, in the order of npmrc(5): the environment wins over the project's, user's, global and built-in files. */
export async function readNpmConfig(env: Environment, project?: string): Promise<Map<string, string>> {
  const read = async (path?: string) => parseNpmrc(await readSettingsFile(path, env), env);
  const npm = await realProgram("npm", env);
  const node = await realProgram("node", env);
  const builtIn = await read(npm && join(npm, "../../npmrc"));
  const nearest = new Map([...await read(project && join(project, ".npmrc")), ...fromEnvironment(env)]);
  const user = await read(nearest.get("userconfig") ?? "~/.npmrc");
  const known = new Map([...builtIn, ...user, ...nearest]);
  const prefix = known.get("prefix") ?? env.PREFIX ?? (node ? join(node, "../..") : "/");
  const global = await read(known.get("globalconfig") ?? join(prefix, "etc/npmrc"));
  return new Map([...builtIn, ...global, ...user, ...nearest].filter(([, value]) => value !== "null"));
}

/** The file behind a program on PATH. */
export async function realProgram(name: string, env: Environment): Promise<string | undefined> {
  for (const folder of env.PATH?.split(":").filter(Boolean) ?? []) {
    const path = await ignoreErrno(
      ["ENOENT", "ENOTDIR", "EACCES", "ELOOP"],
      Deno.realPath(join(folder, name)),
    );
    if (path !== undefined) return path;
  }
  return undefined;
}

function fromEnvironment(env: Environment): Map<string, string> {
  // The launcher replaces the user's variable by the registry that Lux9's own packages came from.
  const original = { ...env, NPM_CONFIG_REGISTRY: env.LUX9_USERS_REGISTRY ?? env.NPM_CONFIG_REGISTRY };
  const config = new Map<string, string>();
  for (const [name, value] of Object.entries(original)) {
    const key = /^npm_config_(.+)/i.exec(name)?.[1];
    if (key && value) {
      config.set(key.startsWith("//") ? key : key.replace(/(?!^)_/g, "-").toLowerCase(), value);
    }
  }
  return config;
}

/** The values of a list, written as `key[]=value`, are joined by line breaks. */
export function parseNpmrc(text: string, env: Environment): Map<string, string> {
  const expand = (word: string) =>
    word.replace(
      /\$\{([^${}?]+)(\?)?\}/g,
      (whole, name, isOptional) => env[name] ?? (isOptional ? "" : whole),
    );
  const config = new Map<string, string>();
  for (const line of text.split("\n")) {
    const [, left, written] = /^([^#;=][^=]*)=(.*)$/.exec(line.trim()) ?? [];
    if (left === undefined) continue;
    const name = left.trimEnd();
    const isList = name.endsWith("[]");
    const key = expand(unquote(isList ? name.slice(0, -2) : name));
    const value = expand(unquote(written.trim()));
    config.set(key, isList && config.has(key) ? `${config.get(key)}\n${value}` : value);
  }
  return config;
}

function unquote(word: string): string {
  if (/^(["']).*\1$/.test(word)) {
    return word.slice(1, -1).replace(/\\(["\\n])/g, (_, escaped) => escaped === "n" ? "\n" : escaped);
  }
  return word.replace(/(?<!\\)[;#].*/, "").replace(/\\([;#\\])/g, "$1").trim();
}
