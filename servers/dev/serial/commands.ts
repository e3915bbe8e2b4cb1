/** The words of a serial line's `ctl`. */
import { NineError } from "lux9";
import { parseDurationIn } from "../../../lib/amounts.ts";
import { pause } from "../../../lib/async/pause.ts";
import { withWord } from "../tty/line_settings.ts";
import type { Port } from "../tty/port.ts";
import { TTY } from "../tty/termios.ts";

type Step = (signal: AbortSignal) => void | Promise<void>;

const USAGE = "b9600, l5 to l8, pn, pe, po, s1, s2, m0, m1, d0, d1, r0, r1, kMS, f or h";
const BREAK_MS_MAX = 5000;
const HANG_UP_MS = 500;
const WORDS_MAX = 32;

/** Checks all words before it carries out the first. */
export async function runCommands(port: Port, text: string, signal: AbortSignal): Promise<void> {
  const words = text.replace(/\bk\s+(?=\d)/g, "k").split(/\s+/).filter((word) => word !== "");
  if (words.length > WORDS_MAX) {
    throw new NineError("EINVAL", `${words.length} words at once; the limit is ${WORDS_MAX}`);
  }
  for (const step of words.map((word) => stepOf(port, word))) {
    signal.throwIfAborted();
    await step(signal);
  }
}

function stepOf(port: Port, word: string): Step {
  if (withWord(port.settings, word)) {
    return async (signal) => {
      // Bytes that were written earlier go out with the earlier settings. Flow control may be what holds them.
      if (word !== "m0") await port.tty.drain(signal);
      const settings = withWord(port.settings, word)!;
      port.tty.configure(settings);
      port.settings = settings;
    };
  }
  if (/^[dr][01]$/.test(word)) {
    return () => port.tty.setModemBits(word[0] === "d" ? TTY.TIOCM_DTR : TTY.TIOCM_RTS, word[1] === "1");
  }
  const breakMs = word[0] === "k" ? parseDurationIn("ms", word.slice(1)) : NaN;
  if (breakMs <= BREAK_MS_MAX) {
    return async (signal) => {
      // The kernel would wait for that itself, and stop the whole driver meanwhile.
      await port.tty.drain(signal);
      port.tty.setBreak(true);
      await pause(breakMs, signal);
      port.tty.setBreak(false);
    };
  }
  if (word === "f") return () => port.tty.discardOutput();
  if (word === "h") {
    return async (signal) => {
      port.tty.setModemBits(TTY.TIOCM_DTR | TTY.TIOCM_RTS, false);
      await pause(HANG_UP_MS, signal);
      port.tty.setModemBits(TTY.TIOCM_DTR | TTY.TIOCM_RTS, true);
    };
  }
  throw new NineError("EINVAL", `${JSON.stringify(word.slice(0, 40))}: write ${USAGE}`);
}
