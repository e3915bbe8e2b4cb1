import { div, h, span } from "../base/dom.ts";
import { plural, visible } from "../base/words.ts";
import { failureToast, iconButton, messageOf, toasts } from "../parts/controls.ts";
import { type ChangeOptions, reportChange } from "../parts/report_change.ts";
import { identicalText } from "./clashes.ts";

export interface Job<Item> extends Pick<ChangeOptions, "deletion" | "undo"> {
  /** As in "The upload stopped" and "Uploaded 3 files". */
  readonly words: { readonly job: string; readonly done: string; readonly noun: string };
  readonly items: readonly Item[];
  readonly cancel: AbortController;
  /** The paths that the job changes. */
  readonly paths: readonly string[];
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
  { words, items, cancel, paths, deletion, undo, weight = () => 1, act }: Job<Item>,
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
    const skipped = counts.skipped > 0 ? `, skipped ${counts.skipped.toLocaleString()}` : "";
    await reportChange(`${words.done} ${plural(counts.done, words.noun)}`, counts.done > 0 ? paths : [], {
      details: skipped + identicalText(counts.identical),
      deletion,
      undo,
    });
    return true;
  } catch (thrown) {
    failureToast(
      `The ${words.job} stopped at ${label.textContent}, after ${plural(counts.done, words.noun)}. `,
      !cancel.signal.aborted && messageOf(thrown),
      undo?.(false),
    );
    return false;
  } finally {
    shown.remove();
  }
}
