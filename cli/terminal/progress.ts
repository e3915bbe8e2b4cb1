import { escapeText } from "../../lib/escape.ts";

/** What a command writes its line of progress to. */
export interface ProgressTerminal {
  /** False where the stream is a file or a pipe. */
  isThere(): boolean;
  /** How wide it is; undefined where nothing may be written to it now. */
  columns(): number | undefined;
  write(text: string): void;
}

/** How long a command may print nothing before it says that it goes on, ms. */
const SILENT_MS = 2000;
/** How often the line is drawn anew while nothing new is told, and at most, ms. */
const TICK_MS = 1000;
const DRAW_MS = 200;

/**
 * The last line of a terminal, which says that a command goes on: `volume gc: 12 s`, and what the command tells of its work.
 * It comes when nothing was printed for a while, is rewritten in place, and gives way to whatever is printed.
 */
export class Progress {
  #command: string | undefined;
  #detail = "";
  #startedAt = 0;
  /** When the terminal last showed something new. */
  #printedAt = 0;
  #drawnAt = -Infinity;
  #isDrawn = false;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(readonly terminal: ProgressTerminal, readonly now: () => number = () => performance.now()) {}

  /** From now on `command` works. */
  begin(command: string): void {
    this.end();
    // Scripts do not pay the 5 ms that loading the timers takes.
    if (!this.terminal.isThere()) return;
    this.#command = command;
    this.#startedAt = this.#printedAt = this.now();
    this.#timer = setInterval(() => this.#draw(), TICK_MS);
    Deno.unrefTimer(Number(this.#timer));
  }

  /** What there is to say of the work, as `120 files, 3.1 MB`. Cheap: it may be called for each file. */
  tell(detail: string): void {
    this.#detail = detail;
    if (this.now() - this.#drawnAt >= DRAW_MS) this.#draw();
  }

  /** To be called before something else is printed. */
  giveWay(): void {
    this.#printedAt = this.now();
    if (!this.#isDrawn) return;
    this.#isDrawn = false;
    this.terminal.write("\r\x1b[K");
  }

  /** The command has ended, or what it does from now on is no work that ends: it waits for a person, or for what comes. */
  end(): void {
    if (this.#timer !== undefined) clearInterval(this.#timer);
    this.#command = undefined;
    this.#detail = "";
    this.giveWay();
  }

  #draw(): void {
    const now = this.now();
    if (this.#command === undefined || now - this.#printedAt < SILENT_MS) return;
    this.#drawnAt = now;
    const columns = this.terminal.columns();
    if (columns === undefined) return;
    const seconds = Math.floor((now - this.#startedAt) / 1000);
    const text = `${this.#command}: ${timeText(seconds)}${this.#detail && `, ${escapeText(this.#detail)}`}`;
    // Without wrapping, as some characters take two columns: a line that wraps could not be rewritten.
    this.terminal.write(`\r\x1b[K\x1b[?7l${text.slice(0, columns - 1)}\x1b[?7h`);
    this.#isDrawn = true;
  }
}

function timeText(seconds: number): string {
  return seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

/** Of this process. What runs in the background leaves the terminal to others. */
export const progress = new Progress({
  isThere: () => Deno.stderr.isTerminal(),
  columns() {
    if (!isForeground()) return undefined;
    // Some terminals do not say.
    return Deno.consoleSize().columns || 80;
  },
  write: (text) => void Deno.stderr.writeSync(new TextEncoder().encode(text)),
});

/** Whether this process has a controlling terminal, and its group is the foreground there. */
export function isForeground(): boolean {
  // proc_pid_stat(5): pid (comm) state ppid pgrp session tty_nr tpgid
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)?.split(" ") ?? [];
  return fields[2] === fields[5];
}
