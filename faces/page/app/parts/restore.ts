/** Makes a restore, and says how it ended. */
import { hasStatus, post } from "../base/api.ts";
import { announce } from "../base/changes.ts";
import { type Child, div, h } from "../base/dom.ts";
import { link, parentOf } from "../base/paths.ts";
import { type Report, type Request, sendInBatches } from "../base/restore_batches.ts";
import { plural, visible } from "../base/words.ts";
import { button, failureToast, lastingToast, toasts } from "./controls.ts";
import { dialog } from "./dialog.ts";

export async function restore(request: Request, what: string): Promise<void> {
  const report = await send(request);
  const undo = report.undo &&
    undoButton(async () => tell(await send(report.undo!), "Undone", "Not everything was undone"));
  // A preview has named the newer files that stay, but an Undo has none.
  if (request.digest === undefined && report.counts.kept > 0) {
    const { kept } = report.counts;
    const [{ path }] = request.items;
    const history = link("time", request.items.length === 1 ? path : parentOf(path));
    const names = kept === 1 ? "a newer file has the same name" : `${kept} newer files have the same names`;
    failureToast(
      `${undo ? `Not all of ${what} is back` : `${what} is not back`}: ${names}. `,
      h("a", { href: history }, "Open History"),
    );
    if (report.problem === undefined && report.counts.skipped === 0) return;
  }
  tell(report, undo ? `Restored ${what}` : "Nothing had to be restored", `Not all of ${what} is back`, undo);
}

/** The button of a message. Once the change is undone, that message is no longer true, so it goes. */
export function undoButton(undo: () => Promise<void>): HTMLElement {
  const element = button("Undo", async () => {
    await undo();
    element.closest(".toast")?.remove();
  });
  return element;
}

async function send(request: Request): Promise<Report> {
  const working = h(
    "div",
    { class: "toast", "data-working": true },
    div("grow", "Restoring…", h("progress", { "aria-label": "Restoring" })),
  );
  toasts.append(working);
  try {
    return await sendInBatches(request, sendBatch);
  } finally {
    working.remove();
    announce([]);
  }
}

async function sendBatch(request: Request): Promise<Report> {
  try {
    return await post<Report>("history/restore", request);
  } catch (thrown) {
    // A TypeError is an answer that broke off.
    throw hasStatus(thrown, 0) || thrown instanceof TypeError
      ? new Error(
        "The node did not answer, but may still be restoring. Restore again to get whatever is missing",
      )
      : thrown;
  }
}

function tell(
  { counts, skipped, notes, problem }: Report,
  success: string,
  failure: string,
  undo?: Child,
): void {
  const lines = [...skipped.map(({ path, reason }) => `${path}: ${reason}`), ...notes];
  const details = lines.length > 0 &&
    button("Details", () => dialog("Details", lines.map((line) => h("p", {}, visible(line)))));
  if (problem === undefined && counts.skipped === 0) lastingToast(div("row spread", success, details, undo));
  else {
    const left = counts.skipped > 0 && `${failure}: ${plural(counts.skipped, "item")} left out. `;
    failureToast(div("row spread", left, problem && visible(problem), details, undo));
  }
}
