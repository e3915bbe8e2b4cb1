import type { Config, RetentionConfig } from "../schema/config.ts";
import { EditedList } from "./list.ts";
import { without } from "./mounts.ts";

/** The bounds that `lux9.yaml` gives a volume's history: its own, and the node's for the rest. */
export function retentionOf(
  { retention, volumes }: Pick<Config, "retention" | "volumes">,
  volume: string,
): RetentionConfig {
  return { ...retention, ...volumes?.findLast((one) => one.volume === volume)?.retention };
}

/** The text of a `lux9.yaml` in which a volume has exactly these bounds of its own. Without any, it stays declared. */
export function retentionIn(text: string, volume: string, retention: RetentionConfig): string {
  const volumes = new EditedList(text, "volumes");
  const entry = volumes.where("volume", volume).at(-1);
  if (Object.keys(retention).length === 0) entry?.delete("retention");
  else if (entry) entry.set("retention", volumes.node(retention));
  else volumes.add({ volume, retention });
  return volumes.text();
}

/** The text without a volume's declaration; undefined if it has none. */
export function undeclaredIn(text: string, volume: string): string | undefined {
  return without(text, "volumes", volume);
}
