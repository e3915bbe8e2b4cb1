import { escapeText } from "../../../lib/text/escape.ts";
import { timeText } from "../../../lib/text/time_text.ts";

/** The terminal that shows the progress line. */
export interface ProgressTerminal {
  /** False where the stream is a file or a pipe. */
  isThere(): boolean;
  /** Its width; undefined while it must not be written to. */
  columns(): number | undefined;
  write(text: string): void;
}

/** How long a command may be silent before the progress line appears, ms. */
const SILENT_MS = 2000;
/** The interval between redraws without updates, and the shortest one with updates, ms. */
const TICK_MS = 1000;
const DRAW_MS = 200;

/**
 * The progress line, such as `volume gc: 12 s`, with details from the command. It appears after a silence, is redrawn in
 * place, and is erased before other output.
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

  /** Starts timing `command`. */
  begin(command: string): void {
    this.end();
    // Scripts do not pay the 5 ms that loading the timers takes.
    if (!this.terminal.isThere()) return;
    this.#command = command;
    this.#startedAt = this.#printedAt = this.now();
    this.#timer = setInterval(() => this.#draw(), TICK_MS);
    Deno.unrefTimer(Number(this.#timer));
  }

  /** Sets the details, such as `120 files, 3.1 MB`. Cheap enough to call for each file. */
  tell(detail: string): void {
    this.#detail = detail;
    if (this.now() - this.#drawnAt >= DRAW_MS) this.#draw();
  }

  /** Erases the line. Call it before other output. */
  erase(): void {
    this.#printedAt = this.now();
    if (!this.#isDrawn) return;
    this.#isDrawn = false;
    this.terminal.write("\r\x1b[K");
  }

  /** Ends the progress line: the command is done, or now waits for input or events. */
  end(): void {
    if (this.#timer !== undefined) clearInterval(this.#timer);
    this.#command = undefined;
    this.#detail = "";
    this.erase();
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

/** This process's progress line. A background job does not draw it. */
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
