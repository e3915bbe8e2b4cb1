/** Turns a saved file or a restore into a change of a document. */
import { NineError } from "lux9";
import { type JsonObject, parseDocument } from "../json/mod.ts";
import {
  baseOf,
  commit,
  type Doubt,
  isId,
  isPresent,
  restore,
  save,
  typedCopy,
  unmixedContents,
  withoutOwnKeys,
} from "../merge/mod.ts";
import type { Settings } from "../settings.ts";
import type { Documents } from "../store/mod.ts";
import { versionAt } from "./history.ts";

/** Indentation and `$conflicts` may make a file this many times as large as its JSON. */
const FORMATTING_FACTOR = 16;

/**
 * Parses a save, within the option `jsonBytes`. If an application has made a document larger than that, the limit counts only what
 * the save adds. `id` is the document that has the file's name, if any.
 */
export async function parseSave(documents: Documents, bytes: Uint8Array, id?: string): Promise<JsonObject> {
  const { jsonBytes } = documents.limits;
  const tooLarge = (size: number, presentSize = 0) =>
    new NineError(
      "EFBIG",
      `The JSON has ${size} bytes; the limit is ${jsonBytes}${
        presentSize > 0 ? ` more than the document's ${presentSize}` : ""
      }, the option jsonBytes`,
    );
  // The file of a copy begins with the id of its original.
  const named = /"\$base": *"automerge:(\w+)/.exec(new TextDecoder().decode(bytes.subarray(0, 200)))?.[1];
  const original = isId(named) ? named : id;
  const excess = bytes.length - FORMATTING_FACTOR * jsonBytes;
  if (excess > 0 && (!original || excess > 2 * (await documents.summary(original)).editSize)) {
    throw tooLarge(bytes.length);
  }
  const file = parseDocument(bytes);
  const size = sizeOf(file);
  if (size <= jsonBytes) return file;
  const presentSize = original ? sizeOf((await documents.view(original)).contents) : 0;
  if (presentSize <= jsonBytes) throw tooLarge(size);
  if (size > presentSize + jsonBytes) throw tooLarge(size, presentSize);
  return file;
}

/** Saves a file as a change of a document, and brings a removed one back. */
export async function saveFile(
  documents: Documents,
  id: string,
  file: JsonObject,
  user: string,
  { prose }: Settings,
  isMoved = false,
): Promise<Doubt | undefined> {
  const base = baseOf(file.$base);
  const isEdit = base?.id === id || file.$base === "now";
  const { conflicts = [], droppingSaves = [] } = isEdit ? await documents.view(id) : {};
  const isCopy = base && base.id !== id && isId(base.id) && !await documents.isPresent(id);
  const copy = isCopy
    ? await documents.use(base.id, "history", (original) => original.read((doc) => typedCopy(doc, file)))
    : undefined;
  let doubt: Doubt | undefined;
  await documents.use(id, "save", (document) =>
    document.change((doc, present) => {
      const timeMs = Date.now();
      const [problem] = document.problems;
      if (problem && doc.getHeads().length === 0) throw new NineError("EIO", problem);
      doubt = save(doc, file, { id, user, prose, timeMs, present, conflicts, droppingSaves, isMoved, copy });
      if (!isPresent(doc)) commit(doc, { timeMs });
    }));
  return doubt;
}

/** Goes back to the version at `time` with a new change, and brings a removed document back. */
export function restoreVersion(
  documents: Documents,
  id: string,
  time: string,
  { prose }: Settings,
): Promise<void> {
  return documents.use(id, "save", (document) =>
    document.change((doc) => {
      const timeMs = Date.now();
      const heads = versionAt(doc, time);
      restore(doc, heads, unmixedContents(doc, heads), { prose, timeMs });
      if (!isPresent(doc)) commit(doc, { timeMs });
    }));
}

function sizeOf(file: JsonObject): number {
  return new TextEncoder().encode(JSON.stringify(withoutOwnKeys(file))).length;
}
