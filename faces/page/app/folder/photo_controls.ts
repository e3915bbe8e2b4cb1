import type { Child } from "../base/dom.ts";
import { link, parentOf } from "../base/paths.ts";
import { lastListing } from "./entries.ts";
import { iconButton } from "../parts/controls.ts";

/** The buttons of a photo that fills the window. Escape closes it too. */
export function photoControls(path: string, signal: AbortSignal): Child {
  function close(): void {
    // Back returns to the same spot of the listing.
    if (lastListing.isPrevious) history.back();
    else location.hash = link("files", parentOf(path));
  }
  addEventListener("keydown", ({ key }) => {
    if (key === "Escape" && !document.querySelector("dialog")) close();
  }, { signal });
  return [
    document.fullscreenEnabled && iconButton("expand", "Full screen", toggleFullScreen),
    iconButton("close", "Close the photo", close),
  ];
}

/** Full screen lasts from photo to photo, and ends at any other view. */
async function toggleFullScreen(): Promise<void> {
  if (document.fullscreenElement) return await document.exitFullscreen();
  await document.documentElement.requestFullscreen();
  new MutationObserver((_, observer) => {
    if (document.querySelector(".photo")) return;
    observer.disconnect();
    if (document.fullscreenElement) document.exitFullscreen();
  }).observe(document.querySelector("main")!, { childList: true });
}
