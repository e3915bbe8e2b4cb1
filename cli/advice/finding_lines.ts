import type { Finding } from "../../faces/client/advice/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import type { Level } from "../base/command_line/level.ts";
import { shellWord, visible } from "../base/output.ts";
import { styled } from "../base/terminal/mod.ts";
import { wrapped } from "../base/terminal/wrap.ts";

interface Form {
  readonly level: Level;
  readonly columns: number;
  readonly isMuted?: boolean;
  /** Without colours. */
  readonly isPlain?: boolean;
}

/** A finding for a terminal. Its command stays on one line, so that it can be copied. */
export function findingLines(finding: Finding, { level, columns, isMuted, isPlain }: Form): string[] {
  const { id, severity, summary, evidence, rule, sources, remedy: { command, effect, on } } = finding;
  const style: typeof styled = isPlain ? (_, text) => text : styled;
  const indented = (text: string) => wrapped(visible(text), columns - 2).map((line) => `  ${line}`);
  const label = isMuted ? "muted" : severity;
  const colour = isMuted ? "dim" : severity === "urgent" ? "red" : "yellow";
  const [first, ...rest] = wrapped(`${label}: ${visible(summary)}`, columns - 2);
  const head = [style(colour, label) + first.slice(label.length), ...rest.map((line) => `  ${line}`)];
  const run = `  ${on === undefined ? "Run" : `Run on ${visible(on)}`}: ${
    style("bold", escapeText(command))
  }`;
  if (level === "brief") return [...head, run];
  return [
    ...head,
    ...evidence.flatMap(indented),
    run,
    ...indented(effect),
    ...level === "expert" ? [`Rule: ${rule}`, `Read from: ${sources.join(", ")}`].flatMap(indented) : [],
    `  ${isMuted ? "To show: lux9 advise --unmute" : "To hide: lux9 advise --mute"} ${
      escapeText(shellWord(id))
    }`,
  ];
}
