import { hasStatus, isOffline, write } from "../base/api.ts";
import { mergeEdits } from "../base/merge.ts";
import { div, h } from "../base/dom.ts";
import { readVersion, textComparison, type Version } from "./comparison.ts";
import { lastingToast, toast } from "./controls.ts";
import { dialog } from "./dialog.ts";
import { EditorFrame } from "./editor_frame.ts";
import { evictionWarning } from "../base/eviction.ts";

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
  const frame = new EditorFrame(decoded.text, { save, onClose });
  if (text !== undefined) {
    frame.text = text;
    frame.prompt("Edit the marked lines.");
  }

  async function store(replaced: string | undefined, done = "Saved"): Promise<void> {
    const { text } = frame;
    ({ etag } = await write(path, encode(text), replaced));
    frame.saved = text;
    const warning = isOffline() && await evictionWarning();
    if (warning) lastingToast(`Saved on this device, until the node is back. ${warning}`);
    else toast(isOffline() ? "Saved on this device, until the node is back" : done);
    onSaved?.();
  }

  async function save(): Promise<void> {
    const markers = /^(<{7}|>{7}) /m;
    if (
      markers.test(frame.text) && !markers.test(frame.saved) &&
      !confirm("The text still has merge markers. Save it?")
    ) return;
    await storeOrSettle();
  }

  async function storeOrSettle(done?: string): Promise<void> {
    try {
      await store(etag, done);
    } catch (thrown) {
      if (!hasStatus(thrown, 412)) throw thrown;
      await settle(await readVersion(path));
    }
  }

  async function settle(theirs: Version | undefined): Promise<void> {
    const { saved } = frame;
    const other = theirs?.decoded?.text;
    // The version is new and the text is not, as after an offline edit has reached the node.
    if (other === saved && theirs?.decoded?.encode?.(saved) === encode(saved)) {
      return await store(theirs.etag);
    }
    const merged = other === undefined
      ? undefined
      : mergeEdits(saved, [other, frame.text], ["theirs", "yours"]);
    function merge(): void {
      etag = theirs!.etag;
      frame.saved = other!;
      encode = theirs!.decoded!.encode ?? encode;
      frame.text = merged!.text;
    }
    if (merged?.hasConflict === false && theirs?.decoded?.encode) {
      merge();
      return await storeOrSettle("Saved, and merged with somebody else's changes to other lines");
    }
    await dialog(`Somebody ${theirs ? "changed" : "removed"} this file`, [
      h("p", {}, "Your text is not saved yet."),
      other !== undefined && div("card", textComparison(other, frame.text, ["Theirs", "Yours"])),
    ], {
      ...other !== undefined && { "Merge by hand": merge },
      "Save mine anyway": () => store(theirs?.etag),
    });
  }

  return frame.element;
}
