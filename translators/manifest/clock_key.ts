/** A node of 0.6.0 refuses a manifest with the key `clock`. So that key travels beside the manifest, where such a node ignores it. */
import { parseDocument } from "yaml";

export function splitClock(text: string): { manifest: string; clock?: string } {
  const document = parseDocument(text);
  const clock = document.get("clock");
  if (typeof clock !== "string") return { manifest: text };
  document.delete("clock");
  return { manifest: document.toString({ lineWidth: 0 }), clock };
}

export function joinClock(manifest: string, clock: string | undefined): string {
  if (clock === undefined) return manifest;
  const document = parseDocument(manifest);
  document.set("clock", clock);
  return document.toString({ lineWidth: 0 });
}
