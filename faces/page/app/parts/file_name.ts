import { h, span } from "../base/dom.ts";

const LETTERS = new Intl.Segmenter();
/** Cutting these scripts in two would reverse the halves, or part joined letters. */
const RIGHT_TO_LEFT = /[\u0590-\u08ff]/;

/** A name on one line. If it does not fit, it loses its middle, since numbered files differ only at their ends. */
export function fileName(name: string, keptLetters = 12): HTMLElement {
  const cut = RIGHT_TO_LEFT.test(name) ? undefined : [...LETTERS.segment(name)].at(-keptLetters)?.index;
  return h(
    "span",
    { class: "name" },
    span("", cut ? name.slice(0, cut) : name),
    !!cut && span("", name.slice(cut)),
  );
}
