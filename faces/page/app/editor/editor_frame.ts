import { type Child, div, h, span } from "../base/dom.ts";
import { mayLeave } from "../base/view.ts";
import { button } from "../parts/controls.ts";

interface FrameOptions {
  save(): unknown;
  saveAs(): unknown;
  onClose(): unknown;
  /** Where a cursor in the text `before` belongs in `after`. */
  moveCursor(before: string, after: string, cursor: number): number;
  readonly notes?: Child;
}

/** The text area and the buttons of an editor. It knows whether its text is saved, but not how to save it. */
export class EditorFrame {
  readonly element: HTMLElement;
  readonly #state = span("grow muted");
  readonly #area: HTMLTextAreaElement;
  readonly #moveCursor: FrameOptions["moveCursor"];
  #saved: string;

  constructor(saved: string, { save, saveAs, onClose, moveCursor, notes }: FrameOptions) {
    this.#moveCursor = moveCursor;
    const saveButton = button("Save", save, "primary");
    function onkeydown(event: KeyboardEvent): void {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      saveButton.click();
    }
    this.#area = h("textarea", {
      class: "editor",
      "aria-label": "Text",
      spellcheck: "false",
      autocapitalize: "off",
      oninput: () => this.#mark(),
      onkeydown,
    });
    this.#area.value = this.#saved = saved;
    const closeButton = button("Close editor", () => mayLeave() && onClose());
    const toolbar = div("toolbar row end", this.#state, closeButton, button("Save as…", saveAs), saveButton);
    this.element = div("", toolbar, notes, this.#area);
    queueMicrotask(() => this.#area.focus());
  }

  /** The text that the node has, as far as this editor knows. */
  get saved(): string {
    return this.#saved;
  }

  set saved(text: string) {
    this.#saved = text;
    this.#mark();
  }

  get text(): string {
    return this.#area.value;
  }

  /** The cursor and the selection stay in their text, and the view does not scroll. */
  set text(text: string) {
    const area = this.#area;
    const { value, selectionStart, selectionEnd, scrollTop } = area;
    const [start, end] = [selectionStart, selectionEnd].map((at) => this.#moveCursor(value, text, at));
    area.value = text;
    // Typing replaces a selection, which must not have grown by somebody else's text.
    const isSame = text.slice(start, end) === value.slice(selectionStart, selectionEnd);
    area.setSelectionRange(isSame ? start : end, end);
    area.scrollTop = scrollTop;
    this.#mark();
  }

  /** Shows a hint until the user types. */
  prompt(hint: string): void {
    this.#state.textContent = hint;
  }

  #mark(): void {
    const isUnsaved = this.#area.toggleAttribute("data-unsaved", this.text !== this.#saved);
    this.#state.textContent = isUnsaved ? "Unsaved changes" : "";
  }
}
