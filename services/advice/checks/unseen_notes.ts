import { escapeText } from "../../../lib/text/escape.ts";
import { type Check, DAY_MS } from "./check.ts";

/** A program that reads a whole folder must not bury the other findings. */
const FINDINGS_MAX = 5;
const NOTES_MAX = 5;

export const unseenNotes: Check = {
  name: "unseen-notes",
  rule: "A computed file with notes was read in the last day, and no client has asked for those notes.",
  sources: ["/health.json"],
  find({ health, nowMs }) {
    const recent = health.unseenNotes?.filter(({ readMs }) => nowMs - readMs < DAY_MS) ?? [];
    return recent.slice(0, FINDINGS_MAX).map(({ path, notes }) => ({
      subject: escapeText(path),
      isHarmless: true,
      summary: `A program read ${path} without seeing what was guessed or left out`,
      evidence: notes.slice(0, NOTES_MAX),
      remedy: {
        argv: ["lux9", "explain", path],
        effect: "Shows how the file is computed, and ends this finding until the notes change.",
      },
    }));
  },
};
