/** The two halves of editing a document as a file: the text that a writer reads, and the change that its save makes. */
import { NineError } from "lux9";
import { format, isObject, isSame, type Json, type JsonObject } from "../json/mod.ts";
import type { Conflict } from "./conflicts.ts";
import { edit } from "./edit.ts";
import type { Backend, Heads } from "./engine.ts";
import { base58, randomHex } from "./ids.ts";
import { commit, noteOf } from "./note.ts";
import { contentsOf } from "./values.ts";

/** The version that a writer read. It travels in the file as `$base`, so it survives every editor and every way in. */
export interface Base {
  readonly id: string;
  readonly heads: Heads;
  /** Random for each read. A second save with the same ticket continues the first, as an editor's does. */
  readonly ticket: string;
  /** The ids of the conflicts that the writer was shown. */
  readonly conflicts: readonly string[];
}

export interface Saving {
  readonly id: string;
  readonly user: string;
  readonly prose: ReadonlySet<string>;
  readonly timeMs: number;
  /** The document's present contents, if they are at hand. */
  readonly present?: JsonObject;
}

const CONFLICTS_SHOWN_MAX = 100;

export function editableText(
  id: string,
  heads: Heads,
  contents: JsonObject,
  conflicts: readonly Conflict[],
): string {
  const shown = conflicts.slice(0, CONFLICTS_SHOWN_MAX);
  const url = `automerge:${id}#${heads.map((hash) => base58.encode(Uint8Array.fromHex(hash))).join("|")}`;
  const left = conflicts.length - shown.length;
  return format({
    $base: [url, randomHex(8), ...shown.map((conflict) => conflict.id)].join(" "),
    $conflicts: left > 0 ? [...shown, { reason: `${left} more appear when these are resolved` }] : shown,
    ...withoutOwnKeys(contents),
  });
}

export function baseOf(text: Json | undefined): Base | undefined {
  const [, id, version, words] =
    typeof text === "string" && /^automerge:(\w+)#(\S+) ([\w ]{16,2000})$/.exec(text) || [];
  if (!id) return undefined;
  const [ticket, ...conflicts] = words.split(" ");
  try {
    const heads = version.split("|", 10_000).map((head) => base58.decode(head.slice(0, 64)).toHex());
    return heads.every((hash) => hash.length === 64) ? { id, heads, ticket, conflicts } : undefined;
  } catch {
    return undefined;
  }
}

export function withoutOwnKeys(
  { $base: _base, $conflicts: _conflicts, ...contents }: JsonObject,
): JsonObject {
  return contents;
}

/** Compares a saved file with the version that its writer read, and commits the difference on top of that version. */
export function save(doc: Backend, file: JsonObject, { id, user, prose, timeMs, present }: Saving): void {
  const wanted = withoutOwnKeys(file);
  const base = baseOf(file.$base);
  const kept = [file.$conflicts].flat().map((conflict) => isObject(conflict) && conflict.id);
  const resolved = base?.conflicts.filter((conflict) => !kept.includes(conflict));
  const ticket = base && `${base.ticket} ${user}`;
  const now = doc.getHeads();
  if (now.length === 0 && base?.id !== id) {
    edit(doc, {}, wanted, prose);
    return commit(doc, { timeMs, ticket, resolved, copiedFrom: base && file.$base as string });
  }
  const heads = file.$base === "now" ? now : base && startOf(doc, base, id, ticket!);
  if (!heads) {
    if (isSame(withoutOwnKeys(present ?? contentsOf(doc)), wanted)) return;
    const fault = base ? "belongs to another document" : "$base" in file ? "was changed" : "is missing";
    throw new NineError(
      "EINVAL",
      `The key "$base" ${fault}. Read the file again and keep its "$base", or write "$base": "now" to replace everything`,
    );
  }
  const isCurrent = `${heads}` === `${now}`;
  const old = isCurrent ? present ?? contentsOf(doc) : contentsOf(doc, heads);
  if (!isCurrent) doc.isolate(heads);
  edit(doc, withoutOwnKeys(old), wanted, prose);
  if (doc.pendingOps() > 0) commit(doc, { timeMs, ticket });
  if (!isCurrent) doc.integrate();
  if (resolved?.length) commit(doc, { timeMs, resolved });
}

/** The writer's last save, or else the version that it read. */
function startOf(doc: Backend, base: Base, id: string, ticket: string): Heads | undefined {
  const heads = base.id === id ? base.heads : undefined;
  if (heads?.some((hash) => !doc.getChangeMetaByHash(hash))) {
    throw new NineError(
      "EAGAIN",
      'The version in "$base" has not reached this node: save again when it has synced',
    );
  }
  const last = doc.getChangesMeta(heads ?? []).findLast((change) => noteOf(change)?.ticket === ticket);
  return last ? [last.hash] : heads;
}
