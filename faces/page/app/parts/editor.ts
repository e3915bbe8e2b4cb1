import { hasStatus, isOffline, write } from "../base/api.ts";
import { mergeEdits } from "../base/merge.ts";
import { div, h, span } from "../base/dom.ts";
import { mayLeave } from "../base/view.ts";
import { readVersion, textComparison, type Version } from "./comparison.ts";
import { button, lastingToast, toast } from "./controls.ts";
import { dialog } from "./dialog.ts";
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
  let saved = decoded.text;
  const area = h("textarea", {
    class: "editor",
    "aria-label": "Text",
    spellcheck: "false",
    autocapitalize: "off",
    oninput: mark,
    onkeydown,
  });
  area.value = text ?? saved;
  const state = span("grow muted", text && "Edit the marked lines.");
  const saveButton = button("Save", save, "primary");

  function mark(): void {
    state.textContent = area.toggleAttribute("data-unsaved", area.value !== saved) ? "Unsaved changes" : "";
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    saveButton.click();
  }

  async function store(replaced: string | undefined, done = "Saved"): Promise<void> {
    const { value } = area;
    ({ etag } = await write(path, encode(value), replaced));
    saved = value;
    mark();
    const warning = isOffline() && await evictionWarning();
    if (warning) lastingToast(`Saved on this device, until the node is back. ${warning}`);
    else toast(isOffline() ? "Saved on this device, until the node is back" : done);
    onSaved?.();
  }

  async function save(): Promise<void> {
    const markers = /^(<{7}|>{7}) /m;
    if (
      markers.test(area.value) && !markers.test(saved) &&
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
    const other = theirs?.decoded?.text;
    // The version is new and the text is not, as after an offline edit has reached the node.
    if (other === saved && theirs?.decoded?.encode?.(saved) === encode(saved)) {
      return await store(theirs.etag);
    }
    const merged = other === undefined
      ? undefined
      : mergeEdits(saved, [other, area.value], ["theirs", "yours"]);
    function merge(): void {
      etag = theirs!.etag;
      saved = other!;
      encode = theirs!.decoded!.encode ?? encode;
      const { selectionStart, scrollTop } = area;
      area.value = merged!.text;
      area.setSelectionRange(selectionStart, selectionStart);
      area.scrollTop = scrollTop;
      mark();
    }
    if (merged?.hasConflict === false && theirs?.decoded?.encode) {
      merge();
      return await storeOrSettle("Saved, and merged with somebody else's changes to other lines");
    }
    await dialog(`Somebody ${theirs ? "changed" : "removed"} this file`, [
      h("p", {}, "Your text is not saved yet."),
      other !== undefined && div("card", textComparison(other, area.value, ["Theirs", "Yours"])),
    ], {
      ...other !== undefined && { "Merge by hand": merge },
      "Save mine anyway": () => store(theirs?.etag),
    });
  }

  queueMicrotask(() => area.focus());
  return div(
    "",
    div("toolbar", state, button("Close editor", () => mayLeave() && onClose()), saveButton),
    area,
  );
}
