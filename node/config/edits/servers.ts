import { isAlias, isMap, parseDocument, YAMLMap } from "yaml";
import { NineError } from "../../../os/mod.ts";
import { unshare } from "./aliases.ts";
import { withSection } from "./list.ts";
import { type Config, textOf } from "../schema/config.ts";
import { codeIndex, type ServerEntry } from "../schema/server_entry.ts";

/** The text of a `lux9.yaml` with these fields of a server set, or removed if undefined. A missing server is added. */
export function serverIn(text: string, name: string, fields: Partial<ServerEntry>): string {
  const { document, servers } = serversOf(text);
  const found = servers.get(name);
  const entry = isMap(found) ? found : new YAMLMap();
  if (entry !== found) servers.set(document.createNode(name), entry);
  for (const [key, value] of Object.entries(fields)) {
    if (value === undefined) entry.delete(key);
    else entry.set(key, document.createNode(value, { flow: true }));
  }
  return withSection(text, document, "servers", servers);
}

/** The text without a server; undefined if it has none of that name. */
export function serverRemovedIn(text: string, name: string): string | undefined {
  const { document, servers } = serversOf(text);
  if (!servers.delete(name)) return undefined;
  return withSection(text, document, "servers", servers.items.length > 0 ? servers : undefined);
}

/**
 * The text of `next`, in which a server without a `version` has that of `running`, if both name the same source. Otherwise
 * a file that was written before a swap would bring back the code of that time.
 */
export function versionsKeptIn(next: Config, running: Config): string {
  const sourceOf = ({ module, exec }: ServerEntry) => module ?? exec?.[codeIndex(exec)];
  return Object.entries(next.servers ?? {}).reduce((text, [name, entry]) => {
    const old = running.servers?.[name];
    const isKept = entry.version === undefined && old?.version !== undefined &&
      sourceOf(old) === sourceOf(entry);
    return isKept ? serverIn(text, name, { version: old.version }) : text;
  }, textOf(next));
}

function serversOf(text: string) {
  const document = parseDocument(text, { stringKeys: true });
  const found = document.get("servers");
  if (isAlias(found)) {
    throw new NineError("EINVAL", "servers in lux9.yaml is a YAML alias: edit it by hand, then lux9 apply");
  }
  const servers = isMap(found) ? found : new YAMLMap();
  unshare(document, servers, [servers]);
  return { document, servers };
}
