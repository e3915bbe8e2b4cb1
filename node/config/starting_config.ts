import { type Config, type ConfigKeys, parseConfig, readConfig } from "./schema/config.ts";
import { configFileOf } from "./schema/config_file.ts";
import { versionsKeptIn } from "./edits/servers.ts";
import { withoutEndedExports } from "./ended_exports.ts";
import { Generations } from "./generations.ts";

/**
 * The configuration that a node starts with: `lux9.yaml`, unless that was on trial and nobody confirmed it. An edit of the
 * file ends exports as `apply` does.
 */
export function startingConfig(home: string, keys: ConfigKeys): Config {
  const generations = new Generations(home);
  const parse = (contents: string | Uint8Array) => parseConfig(contents, configFileOf(home), keys);
  const back = generations.contentsOf(generations.index.trial?.back);
  if (back !== undefined) return parse(back);
  const config = readConfig(home, keys);
  const hasVersions = Object.values(config.servers ?? {}).every(({ version, builtin }) => version || builtin);
  if (hasVersions && !config.export) return config;
  let last: Config;
  try {
    last = parse(generations.contentsOf(generations.index.current) ?? "");
  } catch {
    // The last generation may be of a newer release.
    return config;
  }
  return parse(withoutEndedExports(last, parse(versionsKeptIn(config, last)), home));
}
