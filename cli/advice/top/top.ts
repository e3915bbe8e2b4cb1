import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { terminalSize } from "../../base/terminal/terminal_size.ts";
import { printJson, printLines, writeOutput } from "../../base/output.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../../base/connect.ts";
import { progress } from "../../base/terminal/mod.ts";
import { viewAfter } from "./keys.ts";
import { screenOf, type View } from "./screen.ts";
import { type Readings, readOnce, watch } from "./watch.ts";

/** The alternate screen, without a cursor and without wrapping; and back. */
const ENTER = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b[?25h\x1b[?1049l";
/** A burst of events is drawn at most once in this time, ms. */
const DRAW_MS = 200;

export function define(command: Command): void {
  withConnectOptions(command)
    .option("--once", "print the state and exit, as it does without a terminal")
    .option("--json", "print it once, as JSON")
    .details(`
Shows nodes, transfers, servers, conflicts, events and advice as they change.
It only reads. 1 to 6 or Tab show one part, the arrows scroll, Esc goes back,
and q quits.

Examples:
  lux9 top
  lux9 top --addr 'mesh!beta'
  lux9 top --once`)
    .action(top);
}

async function top({ once, json, ...options }: ConnectAndJsonOptions & { once?: boolean }): Promise<void> {
  const tree = await connectToNode(options);
  const isLive = Deno.stdin.isTerminal() && Deno.stdout.isTerminal() && Deno.env.get("TERM") !== "dumb";
  if (isLive && !once && !json) return await showLive(tree, options);
  await using _ = tree;
  const readings = await readOnce(tree);
  if (json) return printJson({ ...readings, events: undefined });
  printLines(screenOf(readings, { top: 0 }, { ...terminalSize(), rows: Infinity }).lines);
}

async function showLive(tree: Tree, options: ConnectOptions): Promise<void> {
  const readings: Readings = { events: [], troubles: {} };
  const done = Promise.withResolvers<void>();
  let view: View = { top: 0 };
  let shown: readonly string[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;

  /** Writes only the lines that changed, which matters over ssh. */
  function draw(): void {
    clearTimeout(timer);
    timer = undefined;
    try {
      const { lines, view: bounded } = screenOf(readings, view, terminalSize());
      write(lines.map((line, i) => line === shown[i] ? "" : `\x1b[${i + 1}H\x1b[2K${line}`).join(""));
      shown = lines;
      view = bounded;
    } catch (thrown) {
      done.reject(thrown);
    }
  }

  async function readKeys(): Promise<void> {
    for await (const typed of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
      const next = viewAfter(view, typed, terminalSize().rows - 3);
      if (next === undefined) return done.resolve();
      view = next;
      draw();
    }
  }

  progress.end();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) Deno.addSignalListener(signal, done.resolve);
  Deno.addSignalListener("SIGWINCH", () => {
    shown = [];
    draw();
  });
  Deno.stdin.setRaw(true);
  write(ENTER);
  try {
    draw();
    await Promise.race([
      done.promise,
      readKeys(),
      watch(tree, options, readings, () => timer ??= setTimeout(draw, DRAW_MS)),
    ]);
  } finally {
    clearTimeout(timer);
    write(LEAVE);
    Deno.stdin.setRaw(false);
  }
}

function write(text: string): void {
  writeOutput(new TextEncoder().encode(text));
}
