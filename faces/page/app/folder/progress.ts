import { type Child, div, h, span } from "../base/dom.ts";
import { plural, visible } from "../base/words.ts";
import { failureToast, iconButton, lastingToast, messageOf, toast, toasts } from "../parts/controls.ts";
import { identicalText } from "./clashes.ts";

export interface Job<Item> {
  /** As in "The upload stopped" and "Uploaded 3 files". */
  readonly words: { readonly job: string; readonly done: string; readonly noun: string };
  readonly items: readonly Item[];
  readonly cancel: AbortController;
  /** A button for the last message, which then stays. */
  readonly undo?: HTMLElement;
  /** Says what is left undone after the last item, if anything. */
  check?(): Promise<Child>;
  /** An item's share of the progress bar. Default: 1. */
  weight?(item: Item): number;
  /** `onProgress` takes the part of the item's weight that is done. */
  act(
    item: Item,
    onProgress: (done: number) => void,
  ): Promise<"done" | "skipped" | "identical" | "uncounted">;
}

/** Works through items with a progress bar, also while the person looks at other views. Returns whether it reached the end. */
export async function withProgress<Item extends { readonly name: string }>(
  { words, items, cancel, undo, check, weight = () => 1, act }: Job<Item>,
): Promise<boolean> {
  const label = span("");
  const bar = h("progress", {
    "aria-label": `Progress of the ${words.job}`,
    value: 0,
    max: items.reduce((sum, item) => sum + weight(item), 0),
  });
  const shown = h(
    "div",
    { class: "toast", "data-working": true, "aria-live": "off" },
    div("grow", label, bar),
    iconButton("close", `Cancel the ${words.job}`, () => cancel.abort()),
  );
  toasts.append(shown);
  const counts = { done: 0, skipped: 0, identical: 0, uncounted: 0 };
  let before = 0;
  try {
    for (const item of items) {
      cancel.signal.throwIfAborted();
      label.textContent = visible(item.name);
      counts[await act(item, (done) => bar.value = before + done)]++;
      bar.value = before += weight(item);
    }
    const summary = [
      `${words.done} ${plural(counts.done, words.noun)}`,
      counts.skipped > 0 && `, skipped ${counts.skipped.toLocaleString()}`,
      identicalText(counts.identical),
    ];
    const undone = await check?.();
    if (undone) failureToast(div("row spread", undone, undo));
    else if (undo) lastingToast(div("row spread", summary, undo));
    else toast(summary);
    return true;
  } catch (thrown) {
    failureToast(
      `The ${words.job} stopped at ${label.textContent}, after ${plural(counts.done, words.noun)}. `,
      !cancel.signal.aborted && messageOf(thrown),
      undo,
    );
    return false;
  } finally {
    shown.remove();
  }
}
