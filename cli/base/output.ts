import { escapeJson, escapeLines, visible } from "../../lib/text/escape.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { standardOutput } from "./output_streams.ts";
import { progress, styledError, widthOf } from "./terminal/mod.ts";

export { shellWord, visible };

const utf8 = new TextEncoder();
const LINES_AT_ONCE = 1000;
/** The exit code that a shell reports for a program killed by SIGPIPE. */
export const SIGPIPE_EXIT = 141;

/** Writes a line to the standard output, whole. */
export function print(line: string): void {
  // The reader of a pipe, such as `less`, may take over the terminal.
  if (Deno.stdout.isTerminal()) progress.erase();
  else progress.end();
  writeOutput(utf8.encode(`${line}\n`));
}

/** Writes many lines with few system calls. */
export function printLines(lines: readonly string[]): void {
  for (let at = 0; at < lines.length; at += LINES_AT_ONCE) {
    print(lines.slice(at, at + LINES_AT_ONCE).join("\n"));
  }
}

/** Writes file contents. The file may keep its reader waiting, so the progress line ends. */
export function printBytes(bytes: Uint8Array): void {
  progress.end();
  writeOutput(bytes);
}

/** A reader that has gone (`| head`) ends the program quietly. */
export function writeOutput(bytes: Uint8Array): void {
  try {
    for (let done = 0; done < bytes.byteLength;) done += standardOutput.writeSync(bytes.subarray(done));
  } catch (thrown) {
    if (thrown instanceof Deno.errors.BrokenPipe) Deno.exit(SIGPIPE_EXIT);
    throw thrown;
  }
}

export function printJson(value: unknown): void {
  print(escapeJson(value, 2));
}

/** Prints one value of a stream as a line of JSON. */
export function printJsonLine(value: unknown): void {
  print(escapeJson(value));
}

/** A message beside the output. */
export function warn(message: string): void {
  note(`${styledError("red", "lux9:")} ${escapeLines(message)}`);
}

/** A line beside the output, as it is. */
export function note(line: string): void {
  progress.erase();
  console.error(line);
}

/** Rows as columns, two blanks apart; `right` names the columns that hold numbers. */
export function table(rows: readonly (readonly string[])[], right: readonly number[] = []): string[] {
  // No padding follows the last column, which often holds names: it need not be measured.
  const last = rows.reduce((most, row) => Math.max(most, row.length), 0) - 1;
  const measured = rows.map((row) => row.map((cell, i) => i < last || right.includes(i) ? widthOf(cell) : 0));
  const widths: number[] = [];
  for (const row of measured) row.forEach((width, i) => widths[i] = Math.max(widths[i] ?? 0, width));
  return rows.map((row, at) =>
    row.map((cell, i) => {
      const padding = " ".repeat(widths[i] - measured[at][i]);
      return right.includes(i) ? padding + cell : cell + padding;
    }).join("  ").trimEnd()
  );
}

export function printTable(rows: readonly (readonly string[])[], right?: readonly number[]): void {
  printLines(table(rows, right));
}
