/**
 * An editor that has not reloaded its file overwrites the edits that arrived meanwhile. If any program has read them, a deliberate
 * undo looks the same, so the save is synced as usual. The overwritten version is noted in the index, so that the report outlasts a restart.
 */
import { hashOf } from "../entry.ts";
import type { Replaced, UndoneEdit } from "../types.ts";
import type { Base, BaseIndex } from "./base_index.ts";
import { indexNote } from "./index_note.ts";

const KEY = "undoneEdits";
const REPORTED_MS = 7 * 86_400_000;
const NOTED_MAX = 20;
const REPLACED_MAX = 4;

/** The versions that an editor may still show after an incoming one has replaced `base`: the first, and the latest few. */
export function replacedAfter(base: Base | undefined): Replaced[] | undefined {
  if (base?.kind !== "file") return undefined;
  const all = [...base.replaced ?? [], { id: base.tree.id, size: base.size, digest: hashOf(base.hashes) }];
  return all.length > REPLACED_MAX ? all.toSpliced(1, 1) : all;
}

export function noteUndoneEdit(index: BaseIndex, path: string, version: number, nowMs: number): void {
  const others = undoneEdits(index, nowMs)?.filter((one) => one.path !== path || one.version !== version);
  const edit: UndoneEdit = { path, version, time: new Date(nowMs).toISOString() };
  index.setMeta(KEY, JSON.stringify([edit, ...others ?? []].slice(0, NOTED_MAX)));
}

/** Those of the last week, newest first. Undefined if there are none. */
export function undoneEdits(index: BaseIndex, nowMs: number): UndoneEdit[] | undefined {
  const isWhole = ({ path, version, time }: UndoneEdit) =>
    typeof path === "string" && Number.isSafeInteger(version) && typeof time === "string";
  const noted = indexNote<UndoneEdit[]>(index, KEY, (edits) => edits.every(isWhole)) ?? [];
  const recent = noted.filter(({ time }) => nowMs - Date.parse(time) <= REPORTED_MS);
  return recent.length > 0 ? recent : undefined;
}

export function dismissUndoneEdits(index: BaseIndex): void {
  if (index.meta(KEY)) index.setMeta(KEY, "");
}
