/** The line `registry` of `/ctl`, by which `lux9 registry` changes lux9.yaml. */
import { NineError } from "../../os/mod.ts";
import { parseJson } from "../../node/releases/manifest/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import { type Configuration, editedMap, SERVER_ENTRY, serverIn } from "../../node/config/mod.ts";
import { keepVersion } from "../hosting/versions.ts";

const USAGE =
  "registry source NAME [SOURCE ROOT], registry translator NAME [FOLDER] or registry server NAME JSON";

export async function obeyRegistry(configuration: Configuration, line: string): Promise<void> {
  const [, verb, name, ...rest] = splitWords(line);
  const edit = (change: (text: string) => string) => configuration.edit(`registry ${verb} ${name}`, change);
  if (name !== undefined && verb === "source" && [0, 2].includes(rest.length)) {
    await edit((text) => entryIn(text, "registries", name, rest[0] && { source: rest[0], root: rest[1] }));
  } else if (name !== undefined && verb === "translator" && rest.length <= 1) {
    await edit((text) => entryIn(text, "translators", name, rest[0]));
  } else if (verb === "server" && rest.length === 1) {
    if (!Object.hasOwn(configuration.parse(configuration.text).servers ?? {}, name)) {
      throw new NineError("ENOENT", `There is no server ${name}`);
    }
    const { module, grants } = parseJson(SERVER_ENTRY, rest[0], "The server");
    const version = await keepVersion(configuration.home, name, { module });
    // Code and grants change in one step, which swaps the server. If the swap fails, both stay.
    await edit((text) => serverIn(text, name, { module, version, grants }));
  } else throw new NineError("EINVAL", `${JSON.stringify(line.slice(0, 80))}: write ${USAGE}`);
}

/** The text with an entry of a top-level map set, or removed if `value` is undefined. */
function entryIn(text: string, key: string, name: string, value: unknown): string {
  const { document, map, result } = editedMap(text, key);
  if (value === undefined) map.delete(name);
  else map.set(document.createNode(name), document.createNode(value));
  return result();
}
