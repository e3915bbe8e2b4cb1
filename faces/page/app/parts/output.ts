import { type Contents, read } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { decode } from "../base/text.ts";
import { plural, sizeText } from "../base/words.ts";
import { button, failure, scroller } from "./controls.ts";
import { notesOf } from "./preview.ts";
import { prose } from "./prose.ts";
import { jsonTable } from "./table.ts";

const BYTES_MAX = 256 * 1024;
/** Tables are drawn again after each key. */
const ROWS_MAX = 50;
const HEX_BYTES = 256;

export interface Output {
  readonly element: HTMLElement;
  /** Shows the answer at an address, and says whether there was one. */
  load(url: string, signal: AbortSignal): Promise<boolean>;
  /** Says that an earlier stage failed. */
  block(): void;
}

/** The pane beside a stage. While a half-typed filter fails, the last good output stays below the error. */
export function output(label: string, path: string, type?: string): Output {
  const error = div("");
  const notes = div("");
  const modes = div("modes");
  const facts = h(
    "span",
    { class: "grow", role: "status" },
    "Running… A translator is compiled at its first use.",
  );
  const body = scroller(label);
  const element = div("output", div("bar-title row", facts, modes), error, notes, body);
  let isRaw = false;

  function show(contents: Contents, ms: number): void {
    const { bytes, isCut } = contents;
    const text = decode(bytes, isCut)?.text;
    const lines = text && plural(text.replace(/\n$/, "").split("\n").length, "line");
    facts.textContent = [
      isCut ? `The first ${sizeText(bytes.length)}` : sizeText(bytes.length),
      lines,
      `${Math.ceil(ms)} ms`,
    ].filter(Boolean).join(" · ");
    const rich = text && (type === "text/html" ? prose(text, path) : jsonTable(text, ROWS_MAX));
    const mode = (name: string, raw: boolean) =>
      Object.assign(
        button(name, () => {
          isRaw = raw;
          show(contents, ms);
        }),
        { ariaPressed: String(isRaw === raw) },
      );
    fill(modes, rich && [mode(type === "text/html" ? "Page" : "Table", false), mode("Text", true)]);
    fill(notes, notesOf(contents));
    fill(
      body,
      !isRaw && rich || h("pre", {}, text === undefined ? hex(bytes) : text || span("muted", "No output")),
    );
  }

  return {
    element,
    async load(url, signal) {
      const startedMs = performance.now();
      element.classList.add("running");
      try {
        show(await read(url, BYTES_MAX, signal), performance.now() - startedMs);
        fill(error);
      } catch (thrown) {
        signal.throwIfAborted();
        facts.textContent = body.hasChildNodes() ? "Failed. The last good output is below" : "Failed";
        fill(error, failure(thrown));
      }
      element.classList.remove("running");
      return !error.hasChildNodes();
    },
    block() {
      element.classList.remove("running");
      facts.textContent = "Waiting for the stage above";
      for (const part of [error, notes, modes, body]) fill(part);
    },
  };
}

function hex(bytes: Uint8Array): Child {
  const start = Array.from(bytes.subarray(0, HEX_BYTES), (byte) => byte.toString(16).padStart(2, "0")).join(
    " ",
  );
  return [start, bytes.length > HEX_BYTES && " …"];
}
