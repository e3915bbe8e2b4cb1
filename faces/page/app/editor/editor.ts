import { find, hasStatus, write } from "../base/api.ts";
import { mergeEdits } from "../base/merge.ts";
import { div, h } from "../base/dom.ts";
import { join, nameOf, parentOf } from "../base/paths.ts";
import { canMerge } from "../base/text.ts";
import { readVersion, textComparison, type Version } from "../parts/comparison.ts";
import { choose } from "../parts/dialog.ts";
import { reportChange } from "../parts/report_change.ts";
import { EditorFrame } from "./editor_frame.ts";
import { folderNear, saveAs } from "./save_as.ts";
import { cursorInText } from "./text_cursor.ts";

/** Another program may write between each read and the save that follows it. */
const TRIES_MAX = 5;
const NOT_SAVED = "Your text is not saved yet.";

interface EditorOptions {
  /** The text to start with, if not the file's. */
  readonly text?: string;
  onSaved?(): unknown;
  onClose(): unknown;
}

/** Edits one version of a file. A save replaces only a version that the person has seen, or whose changes it has merged. */
export function editor(
  { path, etag, decoded }: Version,
  { text, onSaved, onClose }: EditorOptions,
): HTMLElement {
  if (!decoded?.encode || !etag) {
    throw new Error(
      "The page edits stored UTF-8 text of up to 1 MB with one kind of line end. Download this file to edit it",
    );
  }
  let { encode } = decoded;
  const frame = new EditorFrame(decoded.text, {
    save,
    saveAs: saveElsewhere,
    onClose,
    moveCursor: cursorInText,
  });
  if (text !== undefined) {
    frame.text = text;
    frame.prompt("Edit the marked lines.");
  }

  /** False if the file no longer has the version `replaced`. */
  async function store(replaced: string | undefined, done = "Saved"): Promise<boolean> {
    const { text } = frame;
    try {
      ({ etag } = await write(path, encode(text), replaced));
    } catch (thrown) {
      if (hasStatus(thrown, 412)) return false;
      throw thrown;
    }
    frame.saved = text;
    await reportChange(done, [path]);
    onSaved?.();
    return true;
  }

  async function saveElsewhere(): Promise<void> {
    const folder = await folderNear(path);
    if (folder !== undefined) await saveAs(frame, join(folder, nameOf(path)), encode);
  }

  async function save(): Promise<void> {
    const markers = /^(<{7}|>{7}) /m;
    if (
      markers.test(frame.text) && !markers.test(frame.saved) &&
      !confirm("The text still has merge markers. Save it?")
    ) return;
    await storeOrSettle(etag);
  }

  async function storeOrSettle(replaced: string | undefined, done?: string): Promise<void> {
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      if (await store(replaced, done)) return;
      const theirs = await readVersion(path);
      const { saved } = frame;
      // The version may be new while the text is not, as after an offline edit has reached the node.
      if (theirs?.decoded?.text !== saved || theirs.decoded.encode?.(saved) !== encode(saved)) {
        const merged = theirs?.decoded?.encode && mergeWith(theirs);
        if (merged?.hasConflict !== false) return await settle(theirs);
        adopt(theirs!, merged.text);
        done = "Saved, and merged with somebody else's changes to other lines";
      }
      replaced = theirs!.etag;
    }
    await ask(
      "Another program keeps changing this file",
      `${NOT_SAVED} Stop that program and try again, or save a new file.`,
      { "Try again": () => storeOrSettle(etag, done) },
    );
  }

  function mergeWith(theirs: Version): ReturnType<typeof mergeEdits> {
    return mergeEdits(frame.saved, [theirs.decoded!.text, frame.text], ["theirs", "yours"]);
  }

  /** Goes on editing their version, with the merged text. */
  function adopt(theirs: Version, merged: string): void {
    etag = theirs.etag;
    frame.saved = theirs.decoded!.text;
    encode = theirs.decoded!.encode ?? encode;
    frame.text = merged;
  }

  async function settle(theirs: Version | undefined): Promise<void> {
    if (!theirs && (await find(parentOf(path)))?.type !== "directory") {
      return await ask("Somebody moved or removed this file's folder", NOT_SAVED, {});
    }
    const other = theirs?.decoded?.text;
    await ask(`Somebody ${theirs ? "changed" : "moved or removed"} this file`, NOT_SAVED, {
      ...canMerge(theirs?.decoded) && { "Merge by hand": () => adopt(theirs!, mergeWith(theirs!).text) },
      "Save mine anyway": async () => await store(theirs?.etag) || await settle(await readVersion(path)),
    }, other);
  }

  async function ask(
    title: string,
    text: string,
    actions: Record<string, () => unknown>,
    other?: string,
  ): Promise<void> {
    await choose(title, [
      h("p", {}, text),
      other !== undefined && div("card", textComparison(other, frame.text, ["Theirs", "Yours"])),
    ], { ...actions, "Save as…": saveElsewhere });
  }

  return frame.element;
}
