/** Collects the figures of a benchmark, and shows them as a table. */
import { PROGRAM_ROOT } from "../../os/mod.ts";

const PAGE = `${PROGRAM_ROOT}/docs/design/benchmarks.md`;
const END_MARK = "<!-- to here -->";

/** The samples of each cell of a table. Rows are in the order of their first samples. */
export class Samples {
  readonly #rows = new Map<string, Map<string, number[]>>();

  constructor(readonly columns: readonly string[]) {}

  /** Also prints the sample, since the table hides how much the rounds differ. */
  add(row: string, column: string, value: number): void {
    console.error(`${row}, ${column}: ${numberText(value)}`);
    this.#rows.getOrInsert(row, new Map()).getOrInsert(column, []).push(value);
  }

  /** Adds the seconds that `act` takes. */
  async time(row: string, column: string, act: () => Promise<unknown>): Promise<void> {
    const beganMs = performance.now();
    await act();
    this.add(row, column, (performance.now() - beganMs) / 1000);
  }

  /** The median of each cell. `corner` is the heading of the first column. */
  table(corner: string): string {
    return table(
      [corner, ...this.columns],
      Array.from(this.#rows, ([row, cells]) => [
        row,
        ...this.columns.map((column) => cells.has(column) ? numberText(median(cells.get(column)!)) : ""),
      ]),
    );
  }
}

/** Reverses the order in every other round, since whoever goes first finds colder caches. */
export function inTurn<T>(subjects: readonly T[], round: number): readonly T[] {
  return round % 2 === 0 ? subjects : subjects.toReversed();
}

/** Prints a task's result, and writes it between the task's marks on the benchmarks' page. The page describes runs without options. */
export async function publish(task: string, text: string): Promise<void> {
  console.log(text);
  const mark = `<!-- deno task ${task} writes from here -->`;
  const old = await Deno.readTextFile(PAGE);
  const begin = old.indexOf(mark);
  const end = old.indexOf(END_MARK, begin);
  if (begin < 0 || end < 0) throw new Error(`${PAGE} has lost its marks: ${mark} … ${END_MARK}`);
  if (Deno.args.some((word) => word.startsWith("--"))) return;
  await Deno.writeTextFile(PAGE, `${old.slice(0, begin + mark.length)}\n\n${text}\n\n${old.slice(end)}`);
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

export function cpuName(): string {
  return /^model name\s*: (.*)$/m.exec(Deno.readTextFileSync("/proc/cpuinfo"))?.[1] ?? "unknown processor";
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((_, i) => Math.max(...[head, ...rows].map((row) => row[i].length)));
  const line = (row: readonly string[]) => `| ${row.map((cell, i) => cell.padEnd(widths[i])).join(" | ")} |`;
  return [line(head), line(widths.map((width) => "-".repeat(width))), ...rows.map(line)].join("\n");
}

export function numberText(value: number): string {
  return value.toLocaleString("en-US", { maximumSignificantDigits: value < 1 ? 2 : 3 });
}
