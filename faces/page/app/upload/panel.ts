/** Shows the queue of uploads: its progress while it runs, and its failures until the user dismisses them. */
import { isOffline } from "../base/api.ts";
import { div, fill, h } from "../base/dom.ts";
import { nameOf } from "../base/paths.ts";
import { plural, sizeText, visible } from "../base/words.ts";
import { identicalText } from "../folder/clashes.ts";
import { button, iconButton, scroller, toast, toasts } from "../parts/controls.ts";
import { fileName } from "../parts/file_name.ts";
import { reportChange, reportWaiting } from "../parts/report_change.ts";
import { TimeLeft } from "./time_left.ts";

export interface Tally {
  files: number;
  done: number;
  /** An offline folder has taken these files, and the node does not have them yet. */
  waiting: number;
  skipped: number;
  /** The node has these files already, with the same contents. */
  identical: number;
  failed: number;
  bytes: number;
  sentBytes: number;
  /** The file that was sent last. */
  path: string;
  /** The folders of the files that are done. */
  readonly folders: Set<string>;
}

const DRAW_MS = 500;

/** Follows `tally` until the returned function is called, which reports the result. */
export function showProgress(tally: Readonly<Tally>, cancel: () => void): () => void {
  const title = h("strong");
  const name = div("muted");
  const rest = div("muted");
  const bar = h("progress", { "aria-label": "Progress of the upload" });
  const element = h(
    "div",
    { class: "toast", "data-working": true, "aria-live": "off" },
    div("grow", title, name, bar, rest),
    iconButton("close", "Cancel the upload", cancel),
  );
  const timeLeft = new TimeLeft();

  function outlook(): string {
    if (isOffline()) {
      timeLeft.reset();
      return " · waiting for the connection";
    }
    const time = timeLeft.estimate(performance.now(), tally.sentBytes, tally.bytes);
    return time ? ` · ${time} left` : "";
  }

  function draw(): void {
    const { files, done, waiting, skipped, identical, failed, bytes, sentBytes, path } = tally;
    title.textContent = `Uploading ${
      Math.min(files, done + waiting + skipped + identical + failed + 1).toLocaleString()
    } of ${plural(files, "file")}`;
    fill(name, fileName(visible(nameOf(path))));
    bar.value = sentBytes / (bytes || 1);
    rest.textContent = `${sizeText(sentBytes)} of ${sizeText(bytes)}${outlook()}`;
  }

  toasts.append(element);
  queueMicrotask(draw);
  const timer = setInterval(draw, DRAW_MS);
  // A phone that locks its screen stops the page. If it refuses to stay awake, the queue goes on after unlocking.
  const awake = navigator.wakeLock?.request("screen").catch(() => undefined);
  return () => {
    clearInterval(timer);
    awake?.then((lock) => lock?.release());
    element.remove();
    const { files, done, waiting, skipped, identical, failed, folders } = tally;
    if (failed > 0 && failed === files) return;
    const others = Object.entries({
      skipped,
      failed,
      cancelled: files - done - waiting - skipped - identical - failed,
    });
    const details = others.map(([word, count]) => count > 0 ? `, ${word} ${count.toLocaleString()}` : "")
      .join("") + identicalText(identical);
    const uploaded = done > 0 ? `, uploaded ${done.toLocaleString()}` : "";
    if (waiting > 0 && isOffline()) {
      reportWaiting(
        `Stored ${plural(waiting, "file")} on this device, until the node is back${uploaded}${details}`,
      );
    } else if (waiting > 0) toast(`Sending ${plural(waiting, "file")} from this device${uploaded}${details}`);
    else reportChange(`Uploaded ${plural(done, "file")}`, isOffline() ? [] : [...folders], { details });
  };
}

interface Failed {
  readonly path: string;
  readonly file?: File;
}

let failures: { entries: Failed[]; title: HTMLElement; list: HTMLElement } | undefined;

/** Adds an entry to the list of failed uploads. */
export function showFailure(entry: Failed, reason: string, retry: (entries: Failed[]) => void): void {
  if (!failures?.list.isConnected) {
    const entries: Failed[] = [];
    const title = h("strong", { class: "grow" });
    const list = scroller("Failed uploads");
    const again = button("Retry", () => {
      element.remove();
      retry(entries);
    });
    const dismiss = iconButton("close", "Dismiss", () => element.remove());
    const element: HTMLElement = div("toast failed", div("grow", div("row", title, again, dismiss), list));
    toasts.prepend(element);
    failures = { entries, title, list };
  }
  failures.entries.push(entry);
  fill(failures.title, `${plural(failures.entries.length, "upload")} failed`);
  failures.list.append(div("", visible(entry.path), div("trouble", reason)));
}
