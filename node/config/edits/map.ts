import { type Document, isAlias, isMap, parseDocument, YAMLMap } from "yaml";
import { NineError } from "../../../os/mod.ts";
import { unshare } from "./aliases.ts";
import { withSection } from "./list.ts";

/** Opens a top-level map of `lux9.yaml` for changes. `result` gives the new text, which lacks the key if the map is empty. */
export function editedMap(text: string, key: string): { document: Document; map: YAMLMap; result(): string } {
  const document = parseDocument(text, { stringKeys: true });
  const found = document.get(key);
  if (isAlias(found)) {
    throw new NineError("EINVAL", `${key} in lux9.yaml is a YAML alias: edit it by hand, then lux9 apply`);
  }
  const map = isMap(found) ? found : new YAMLMap();
  unshare(document, map, [map]);
  return {
    document,
    map,
    result: () => withSection(text, document, key, map.items.length > 0 ? map : undefined),
  };
}
