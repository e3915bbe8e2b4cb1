import { div, fill, h, span } from "../base/dom.ts";
import { replaceView } from "../base/history.ts";
import { link, parentOf } from "../base/paths.ts";
import { icon } from "../parts/icon.ts";
import { lastListing, readFolder } from "./entries.ts";
import { displayOf } from "./display.ts";
import { sorted } from "./order.ts";

const SWIPE_PX = 60;

/** Previous and Next among the files of the last listing, or else of the file's folder. Also by arrow keys, and by a swipe over a picture. */
export function neighbours(path: string, signal: AbortSignal): HTMLElement {
  const element = div("row");
  const step = (rel: string) => element.querySelector<HTMLElement>(`a[rel=${rel}]`)?.click();

  async function load(): Promise<void> {
    if (!lastListing.shown?.entries.some((entry) => entry.path === path)) {
      const folder = parentOf(path);
      const { entries, isComplete } = await readFolder(folder, signal);
      lastListing.key = undefined;
      lastListing.shown = { entries: sorted(entries, displayOf(folder).order), isComplete };
    }
    const files = lastListing.shown.entries.filter(({ type }) => type === "file");
    const index = files.findIndex((file) => file.path === path);
    if (index < 0 || files.length < 2) return;
    fill(
      element,
      arrow("prev", "Previous", files[index - 1]?.path),
      span("", `${(index + 1).toLocaleString()} of ${files.length.toLocaleString()}`),
      arrow("next", "Next", files[index + 1]?.path),
    );
  }

  addEventListener("keydown", (event) => {
    const isTaken = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey ||
      (event.target as Element).closest("input, textarea, select, video, dialog, .scroller");
    if (isTaken) return;
    if (event.key === "ArrowLeft") step("prev");
    if (event.key === "ArrowRight") step("next");
  }, { signal });
  let start: Touch | undefined;
  addEventListener("touchstart", ({ touches, target }) => {
    // On a picture that is zoomed in, a finger moves the picture.
    const isSwipe = touches.length === 1 && (target as Element).matches(".picture") &&
      (visualViewport?.scale ?? 1) <= 1;
    start = isSwipe ? touches[0] : undefined;
  }, { signal });
  addEventListener("touchend", ({ changedTouches: [end] }) => {
    if (!start) return;
    const across = end.clientX - start.clientX;
    const down = end.clientY - start.clientY;
    if (Math.abs(across) > Math.max(SWIPE_PX, 2 * Math.abs(down))) step(across < 0 ? "next" : "prev");
  }, { signal });
  // A token may cover a file and not its folder.
  load().catch(() => {});
  return element;
}

function arrow(rel: "prev" | "next", label: string, path: string | undefined): HTMLElement {
  if (!path) return span("button quiet absent", icon(rel));
  const href = link("files", path);
  function onclick(event: MouseEvent): void {
    if (event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    replaceView(href, `a[rel=${rel}]`);
  }
  return h("a", { class: "button quiet", rel, href, "aria-label": label, title: label, onclick }, icon(rel));
}
