/** The two halves of editing a document as a file: the text that a writer reads, and the change that its save makes. */
import { NineError } from "lux9";
import { format, isObject, isSame, type Json, type JsonObject } from "../json/mod.ts";
import { type Conflict, CONFLICTS_LISTED_MAX } from "./conflicts.ts";
import { areSeparateEdits, type Doubt } from "./doubts.ts";
import { droppedValues } from "./dropped_values.ts";
import { planEdit, typedAsEdit } from "./edit.ts";
import type { Backend, Change, Heads } from "./engine.ts";
import { base58, randomHex, sha256 } from "./ids.ts";
import { commit, noteOf } from "./note.ts";
import { StoredValue } from "./stored_value.ts";
import { fill, type TypedValue } from "./typed_value.ts";
import { contentsOf, infoOf, ROOT } from "./values.ts";
import { timeOf } from "./versions.ts";

/** The version that a writer read. It travels in the file as `$base`, so it survives every editor and every way in. */
export interface Base {
  readonly id: string;
  readonly heads: Heads;
  /** Random for each read. A second save with the same ticket continues the first, as an editor's does. It ends in a hash of the file's name. */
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
  /** The document's open conflicts, whose values the writer may have copied. */
  readonly conflicts?: readonly Conflict[];
  /** The newest saves that have removed typed values, which this one may bring back. */
  readonly droppingSaves?: readonly Change[];
  /** The file was renamed into its place, as scripts do. */
  readonly isMoved?: boolean;
  /** For a new document that is a copy of another: the result of `typedCopy`. */
  readonly copy?: TypedValue;
}

/** `conflicts` has the oldest first. */
export function editableText(
  id: string,
  heads: Heads,
  contents: JsonObject,
  conflicts: readonly Conflict[],
  name = "",
): string {
  const shown = conflicts.slice(-CONFLICTS_LISTED_MAX)
    .map(({ path, value, reason, id }) => ({ path, value, reason, id }))
    .sort((a, b) => `${a.path} ${a.id}` < `${b.path} ${b.id}` ? -1 : 1);
  const url = `automerge:${id}#${heads.map((hash) => base58.encode(Uint8Array.fromHex(hash))).join("|")}`;
  const left = conflicts.length - shown.length;
  return format({
    $base: [url, randomHex(5) + hashOfName(name), ...shown.map((conflict) => conflict.id)].join(" "),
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

export function wasReadAs({ ticket }: Base, name: string): boolean {
  return ticket.endsWith(hashOfName(name));
}

export function withoutOwnKeys(
  { $base: _base, $conflicts: _conflicts, ...contents }: JsonObject,
): JsonObject {
  return contents;
}

/** Compares a saved file with the version that its writer read, and commits the difference on top of that version. */
export function save(doc: Backend, file: JsonObject, saving: Saving): Doubt | undefined {
  const { id, user, prose, timeMs, present } = saving;
  const wanted = withoutOwnKeys(file);
  const base = baseOf(file.$base);
  const resolved = resolvedIn(file, base);
  const ticket = `${base?.ticket ?? "-"} ${user}`;
  const now = doc.getHeads();
  if (now.length === 0 && base?.id !== id) {
    if (!base && (file.$base ?? "") !== "" && file.$base !== "now") throw reserved("$base");
    fill(doc, ROOT, saving.copy ?? wanted);
    commit(doc, { timeMs, ticket, resolved, copiedFrom: base && file.$base as string });
    return;
  }
  const heads = file.$base === "now" ? now : base && startOf(doc, base, id, ticket);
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
  const unseen = isCurrent ? [] : doc.getChangesMeta(heads);
  const splicedSince = new Set(unseen.flatMap((change) => noteOf(change)?.spliced ?? []));
  const { note, isCounting, apply } = planEdit(rootOf(doc, isCurrent ? undefined : heads, old), wanted, {
    prose,
    canSplice: (text) => isCurrent || !splicedSince.has(text) && infoOf(doc, text)?.path !== undefined,
    conflicts: () =>
      (saving.conflicts ?? []).flatMap(({ id, source }) =>
        source && base?.conflicts.includes(id) ? StoredValue.of(doc, source.value, source.heads) : []
      ),
    dropped: () => droppedValues(doc, saving.droppingSaves ?? [], timeMs),
  });
  const isShown = !isCurrent && isSame(withoutOwnKeys(present ?? contentsOf(doc)), wanted);
  // Two writers who each append an equal item, as to a log, mean two items.
  const isAdding = () => isCounting || countItems(wanted) > countItems(withoutOwnKeys(old));
  if (isShown && !isAdding() && !isSame(withoutOwnKeys(old), wanted)) {
    // Another writer has made the same edit. The ticket lets this writer's next save start from here.
    commit(doc, { timeMs, ticket, resolved });
    return;
  }
  if (!isCurrent) doc.isolate(heads);
  apply();
  const hasEdit = doc.pendingOps() > 0;
  if (hasEdit) commit(doc, { timeMs, ticket, ...note });
  if (!isCurrent) doc.integrate();
  if (resolved?.length) commit(doc, { timeMs, resolved });
  if (base?.id !== id) return;

  if (`${heads}` !== `${base.heads}`) {
    const isUndone = hasEdit && saving.isMoved &&
      areSeparateEdits(withoutOwnKeys(contentsOf(doc, base.heads)), withoutOwnKeys(old), wanted);
    if (!isUndone) return;
    const { $base } = JSON.parse(editableText(id, base.heads, {}, []));
    return { kind: "undone", file: { $base, ...withoutOwnKeys(old) } };
  }
  // A user puts a backup back to undo a save of their own. After the edits of others, this is a script that had nothing to do.
  const hasSavedSince = unseen.some((change) => noteOf(change)?.ticket?.replace(/^\S+ /, "") === user);
  if (hasEdit || isShown || resolved?.length || !hasSavedSince) return;
  return { kind: "unchanged", versionMs: timeOf(doc, heads, timeMs) };
}

/** Makes the document like an earlier version, with that version's types and formatting. `contents` is that version's JSON. */
export function restore(
  doc: Backend,
  heads: Heads,
  contents: JsonObject,
  { prose, timeMs }: Pick<Saving, "prose" | "timeMs">,
): void {
  const { note, apply } = planEdit(rootOf(doc, undefined, contentsOf(doc)), withoutOwnKeys(contents), {
    prose,
    canSplice: () => true,
    restored: rootOf(doc, heads, contents),
  });
  apply();
  if (doc.pendingOps() > 0) commit(doc, { timeMs, ...note });
}

/** The contents of a file that was read from this document, with its types, for a new document. Undefined if its version is not here. */
export function typedCopy(doc: Backend, file: JsonObject): TypedValue | undefined {
  const heads = baseOf(file.$base)?.heads;
  if (!heads?.every((hash) => doc.getChangeMetaByHash(hash))) return undefined;
  return typedAsEdit(rootOf(doc, heads, contentsOf(doc, heads)), withoutOwnKeys(file));
}

/** The conflicts whose entries the writer has deleted. A program that leaves out the whole key has not looked at them. */
function resolvedIn({ $conflicts }: JsonObject, base: Base | undefined): string[] | undefined {
  if ($conflicts === undefined) return undefined;
  const kept = [$conflicts].flat().filter((entry) => entry !== null).map((entry) => {
    if (!isObject(entry) || !base && !("reason" in entry)) throw reserved("$conflicts");
    return entry.id;
  });
  return base?.conflicts.filter((id) => !kept.includes(id));
}

function reserved(key: string): NineError {
  return new NineError(
    "EINVAL",
    `The key "${key}" belongs to the server, and cannot hold your data: rename or delete it`,
  );
}

function hashOfName(name: string): string {
  return sha256(name).toHex().slice(0, 6);
}

function rootOf(doc: Backend, heads: Heads | undefined, contents: JsonObject): StoredValue {
  return StoredValue.of(doc, ["map", ROOT], heads, withoutOwnKeys(contents));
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

/** The items of all lists in a value. */
function countItems(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  const inner = Object.values(value);
  return inner.reduce((sum: number, one) => sum + countItems(one), Array.isArray(value) ? inner.length : 0);
}
