import { isMap, isSeq, parseDocument, YAMLSeq } from "yaml";
import type { Config, RetentionConfig } from "./config.ts";
import { withList } from "./edit_list.ts";

const KEY = "volumes";

/** The bounds that `lux9.yaml` gives a volume's history: its own, and the node's for the rest. */
export function retentionOf(
  { retention, volumes }: Pick<Config, "retention" | "volumes">,
  volume: string,
): RetentionConfig {
  return { ...retention, ...volumes?.findLast((one) => one.volume === volume)?.retention };
}

/** The text of a `lux9.yaml` in which a volume has these bounds of its own, and no others. */
export function retentionIn(text: string, volume: string, retention: RetentionConfig): string {
  const document = parseDocument(text);
  const found = document.get(KEY);
  const all = isSeq(found) ? found : new YAMLSeq();
  all.items.splice(0, Infinity, ...all.items.filter((one) => !isMap(one) || one.get("volume") !== volume));
  if (Object.keys(retention).length > 0) all.add(document.createNode({ volume, retention }, { flow: true }));
  return withList(text, document, KEY, all);
}
