/**
 * Finds the texts that concurrent saves have spliced. Automerge mixes their characters, which can give a key that nobody wrote.
 *
 *     base     "green"
 *     writers  "red" and "blue"
 *     mixed    "blud"
 */
import type { Json, JsonObject } from "../../json/mod.ts";
import type { Backend, Change, Heads } from "../engine.ts";
import { noteOf } from "../note.ts";
import { StoredValue } from "../stored_value.ts";
import { contentsOf, infoOf } from "../values.ts";
import { forksOf } from "./forks.ts";
import { unseenBy } from "./operations.ts";

/** By the id of each mixed text: the last save of each of its writers. The last of these wins, as Automerge orders values. */
export function mixedTexts(doc: Backend, changes: readonly Change[]): Map<string, Change[]> {
  const splicers = new Map<string, Set<Change>>();
  for (const change of changes) {
    for (const id of noteOf(change)?.spliced ?? []) splicers.getOrInsert(id, new Set()).add(change);
  }
  const mixed = new Map<string, Change[]>();
  for (const [id, saves] of splicers) {
    if (saves.size < 2) continue;
    const last: Change[] = [];
    const seen = new Set<string>();
    for (const change of changes.toReversed()) {
      if (saves.has(change) && !seen.has(change.hash)) last.push(change);
      if (saves.has(change) || seen.has(change.hash)) change.deps.forEach((hash) => seen.add(hash));
    }
    // An application can write any message, so a note may name something that is no text.
    const isText = ({ hash }: Change) => {
      const info = infoOf(doc, id, [hash]);
      return info?.type === "text" && info.path;
    };
    if (last.length < 2 || !last.every(isText)) continue;
    mixed.set(id, last.sort((a, b) => a.startOp - b.startOp || (a.hash < b.hash ? -1 : 1)));
  }
  return mixed;
}

/** The contents of an earlier version, with the winning save's whole text in the place of each mixture. */
export function unmixedContents(doc: Backend, heads: Heads): JsonObject {
  const contents = contentsOf(doc, heads);
  const later = unseenBy(doc, heads);
  for (const fork of forksOf(doc.getChangesMeta([]).filter(({ hash }) => !later.has(hash)))!.forks) {
    for (const [id, saves] of mixedTexts(doc, fork.changes)) {
      const path = infoOf(doc, id, heads)?.path;
      if (!path || StoredValue.of(doc, ["text", id], heads).isFormatted) continue;
      const parent = path.slice(0, -1).reduce<Json>((json, key) => (json as JsonObject)?.[key], contents);
      if (typeof parent !== "object" || parent === null) continue;
      (parent as JsonObject)[path.at(-1)!] = doc.text(id, [saves.at(-1)!.hash]);
    }
  }
  return contents;
}
