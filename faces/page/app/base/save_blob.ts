import { h } from "./dom.ts";

const SAVING_MS = 60_000;

export function saveBlob(blob: Blob, name: string): void {
  // With its own type, a user's HTML would be a page of this origin.
  const href = URL.createObjectURL(new Blob([blob], { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), SAVING_MS);
}
