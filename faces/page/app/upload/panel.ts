/** Shows the queue of uploads: its progress while it runs, and its failures until the user dismisses them. */
import { isOffline } from "../base/api.ts";
import { div, fill, h } from "../base/dom.ts";
import { nameOf } from "../base/paths.ts";
import { plural, sizeText, visible } from "../base/words.ts";
import { button, iconButton, scroller, toast, toasts } from "../parts/controls.ts";

export interface Tally {
  files: number;
  done: number;
  skipped: number;
  failed: number;
  bytes: number;
  sentBytes: number;
  /** The file that was sent last. */
  path: string;
}

const DRAW_MS = 500;
/** The time left follows the speed over so many drawings. */
const SAMPLES_MAX = 40;
const SAMPLES_MIN = 3;

/** Follows `tally` until the returned function is called, which reports the result. */
export function showProgress(tally: Readonly<Tally>, cancel: () => void): () => void {
  const title = h("strong");
  const name = div("muted one-line");
  const rest = div("muted");
  const bar = h("progress", { "aria-label": "Progress of the upload" });
  const element = h(
    "div",
    { class: "toast", "data-working": true, "aria-live": "off" },
    div("grow", title, name, bar, rest),
    iconButton("close", "Cancel the upload", cancel),
  );
  let samples: { ms: number; bytes: number }[] = [];

  function timeLeft(): string {
    const now = { ms: performance.now(), bytes: tally.sentBytes };
    samples = isOffline() ? [] : [...samples.slice(-SAMPLES_MAX), now];
    if (isOffline()) return " · waiting for the connection";
    const bytesPerSec = 1000 * (now.bytes - samples[0].bytes) / (now.ms - samples[0].ms);
    if (samples.length < SAMPLES_MIN || bytesPerSec <= 0) return "";
    return ` · ${durationText((tally.bytes - now.bytes) / bytesPerSec)} left`;
  }

  function draw(): void {
    const { files, done, skipped, failed, bytes, sentBytes, path } = tally;
    title.textContent = `Uploading ${Math.min(files, done + skipped + failed + 1).toLocaleString()} of ${
      plural(files, "file")
    }`;
    name.textContent = visible(nameOf(path));
    bar.value = sentBytes / (bytes || 1);
    rest.textContent = `${sizeText(sentBytes)} of ${sizeText(bytes)}${timeLeft()}`;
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
    const { files, done, skipped, failed } = tally;
    if (failed > 0 && failed === files) return;
    const others = Object.entries({ skipped, failed, cancelled: files - done - skipped - failed });
    toast(
      `Uploaded ${plural(done, "file")}`,
      others.map(([word, count]) => count > 0 && `, ${word} ${count.toLocaleString()}`),
    );
  };
}

function durationText(sec: number): string {
  if (sec < 90) return plural(Math.max(1, Math.round(sec)), "second");
  return sec < 90 * 60 ? plural(Math.round(sec / 60), "minute") : plural(Math.round(sec / 3600), "hour");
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
