import assert from "node:assert/strict";
import { matches, SHOWN_HOME } from "./masks.ts";
import { sessionsOf, type Step } from "./session.ts";

/** With LUX9_DOCS_RECORD=1, output that differs is written into the page. Review the result with `git diff`. */
export const IS_RECORDING = Deno.env.get("LUX9_DOCS_RECORD") === "1";

/** How many lines recording has added to each page since its steps were read. */
const addedLines = new Map<string, number>();

/** Fails unless a step printed what its page shows. `page` is relative to the repository. */
export async function checkOutput(page: string, step: Step, printed: string): Promise<void> {
  const { command, expected, line } = step;
  if (matches(expected, printed)) return;
  assert.ok(IS_RECORDING, `${page}:${line}: ${command}\nshown:\n${expected}\nprinted:\n${printed}`);
  await record(page, step, printed);
}

/** Reads the sessions of one or more pages. Their steps must be checked in order. */
export async function readSessions(
  pages: string | readonly string[],
): Promise<{ page: string; steps: Step[] }[]> {
  const sessions = [];
  for (const page of [pages].flat()) {
    addedLines.delete(page);
    const text = await Deno.readTextFile(urlOf(page));
    sessions.push(...sessionsOf(text).map((steps) => ({ page, steps })));
  }
  return sessions;
}

async function record(page: string, step: Step, printed: string): Promise<void> {
  const shown = printed
    .replace(/\/tmp\/(?:[^\s/]+\/)?[\w-]*[0-9a-f]{12,}(?:\/(?:alpha|beta|gamma|work)\b)?/g, SHOWN_HOME)
    .replace(new RegExp(`${SHOWN_HOME}(?:/home)?/lux9(?![\\w.-])`, "g"), `${SHOWN_HOME}/.local/share/lux9`)
    .replace(/(lux9a[a-z2-7]{16})[a-z2-7]{76,}([a-z2-7]{8})/g, "$1…$2");
  const newLines = shown === "" ? [] : shown.replace(/\n$/, "").split("\n");
  const oldCount = step.expected.split("\n").length - 1;
  const added = addedLines.get(page) ?? 0;
  const lines = (await Deno.readTextFile(urlOf(page))).split("\n");
  lines.splice(step.line - 1 + added + step.command.split("\n").length, oldCount, ...newLines);
  addedLines.set(page, added + newLines.length - oldCount);
  await Deno.writeTextFile(urlOf(page), lines.join("\n"));
}

function urlOf(page: string): URL {
  return new URL(`../../${page}`, import.meta.url);
}
