import { parseDocument } from "yaml";

/** A node of 0.7.0 sends the key `clock` beside the manifest, and has stored the translators that it published that way. */
export function joinClock(manifest: string, clock: string | undefined): string {
  if (clock === undefined) return manifest;
  const document = parseDocument(manifest);
  document.set("clock", clock);
  return document.toString({ lineWidth: 0 });
}
