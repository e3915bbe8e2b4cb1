import { isDeepStrictEqual } from "node:util";
import { stringify } from "yaml";
import { type Declarations, joined, mergedText, partsOf, settingsIn, withKey } from "./declarations.ts";
import { narrowedKeys, RIGHT_KEYS } from "./rights.ts";
import { type ConfigKeys, parseConfig } from "./schema/config.ts";

/** Keys that give no right, and whose entries expose or copy data all the same. */
const DATA_KEYS = ["shares", "subscriptions", "folders", "mounts", "volumes", "registries", "translators"];

/**
 * A three-way merge that keeps withdrawals: returns `next`, except that an entry which it merely repeats stays as the node has
 * removed or restricted it. `withheld` names those entries. An edited entry counts. `keepAdditions` decides on the node's other changes.
 */
export function keepWithdrawals(texts: Declarations, keys: ConfigKeys): { text: string; withheld: string[] } {
  const [last, own, next] = [texts.last, texts.own, texts.next].map(settingsIn);
  let text = texts.next;
  const withheld: string[] = [];
  for (const key of [...RIGHT_KEYS, ...DATA_KEYS]) {
    const [lastParts, ownParts, parts] = [last, own, next].map((settings) => partsOf(key, settings[key]));
    const withPart = (name: string, part: unknown) =>
      parseConfig(stringify({ ...own, [key]: joined(new Map(ownParts).set(name, part)) }), "lux9.yaml", keys);
    const isWithdrawn = (name: string, declared: unknown): boolean => {
      const actual = ownParts.get(name);
      if (actual === undefined) return true;
      if (isDeepStrictEqual(actual, declared) || key === "volumes" || key === "mounts") return false;
      if (DATA_KEYS.includes(key)) return true;
      return narrowedKeys(withPart(name, declared), withPart(name, actual)).length > 0;
    };
    const names = [...parts].filter(([name, part]) =>
      isDeepStrictEqual(part, lastParts.get(name)) && isWithdrawn(name, part)
    )
      .map(([name]) => name);
    if (names.length === 0) continue;
    for (const name of names) parts.set(name, ownParts.get(name));
    withheld.push(...names.map((name) => `${key}: ${name}`));
    text = withKey(text, key, joined(parts));
  }
  return { text: withheld.length === 0 ? text : mergedText(text, texts.own), withheld };
}
