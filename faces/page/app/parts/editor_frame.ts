import { type Child, div, h, span } from "../base/dom.ts";
import { mayLeave } from "../base/view.ts";
import { button } from "./controls.ts";

/** The text area and the buttons of an editor. It knows whether its text is saved, but not how to save it. */
export class EditorFrame {
  readonly element: HTMLElement;
  readonly #state = span("grow muted");
  readonly #area: HTMLTextAreaElement;
  #saved: string;

  constructor(
    saved: string,
    { save, onClose, notes }: { save(): unknown; onClose(): unknown; notes?: Child },
  ) {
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
    this.element = div("", div("toolbar", this.#state, closeButton, saveButton), notes, this.#area);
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

  /** The cursor and the scroll position stay where they are. */
  set text(text: string) {
    const area = this.#area;
    const { selectionStart, scrollTop } = area;
    area.value = text;
    area.setSelectionRange(selectionStart, selectionStart);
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
