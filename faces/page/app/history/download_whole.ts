import { BrokenAnswer, fileUrl, request } from "../base/api.ts";
import { div, h } from "../base/dom.ts";
import { explainBreak } from "../base/explain_break.ts";
import { saveBlob } from "../base/save_blob.ts";
import { visible } from "../base/words.ts";
import { failureToast, iconButton, messageOf, toasts } from "../parts/controls.ts";

/** A browser keeps a blob in its memory, or on its disk. */
const BYTES_MAX = 500_000_000;

/** Takes over the click on a download. An old version may be damaged or out of reach, and the browser would not say why it failed. */
export async function downloadWhole(click: Event, source: string, name: string): Promise<void> {
  click.preventDefault();
  const url = fileUrl(source);
  const cancel = new AbortController();
  const working = h(
    "div",
    { class: "toast", "data-working": true },
    div("grow", `Fetching ${visible(name)}…`, h("progress", { "aria-label": "Fetching" })),
    iconButton("close", "Cancel the download", () => cancel.abort()),
  );
  toasts.append(working);
  try {
    const response = await request(url, { signal: cancel.signal });
    if (Number(response.headers.get("Content-Length")) <= BYTES_MAX) {
      saveBlob(
        await response.blob().catch(() => explainBreak(new BrokenAnswer(url, response.headers))),
        name,
      );
    } else {
      await response.body!.cancel();
      h("a", { href: url, download: name }).click();
    }
  } catch (thrown) {
    if (!cancel.signal.aborted) failureToast(`${visible(name)} was not downloaded. ${messageOf(thrown)}`);
  } finally {
    working.remove();
  }
}
