import { isMap, YAMLMap } from "yaml";
import { type Config, textOf } from "../schema/config.ts";
import { codeIndex, type ServerEntry } from "../schema/server_entry.ts";
import { editedMap } from "./map.ts";

/** The text of a `lux9.yaml` with these fields of a server set, or removed if undefined. A missing server is added. */
export function serverIn(text: string, name: string, fields: Partial<ServerEntry>): string {
  const { document, map: servers, result } = editedMap(text, "servers");
  const found = servers.get(name);
  const entry = isMap(found) ? found : new YAMLMap();
  if (entry !== found) servers.set(document.createNode(name), entry);
  for (const [key, value] of Object.entries(fields)) {
    if (value === undefined) entry.delete(key);
    else entry.set(key, document.createNode(value, { flow: true }));
  }
  return result();
}

/** The text without a server; undefined if it has none of that name. */
export function serverRemovedIn(text: string, name: string): string | undefined {
  const { map, result } = editedMap(text, "servers");
  return map.delete(name) ? result() : undefined;
}

/**
 * The text of `next`, in which a server without a `version` takes the version in `running`, if both name the same source. Otherwise
 * a file that was written before a swap would bring back the old code.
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
