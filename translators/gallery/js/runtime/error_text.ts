import { shown } from "./console.ts";
import { INTL_ADVICE } from "./missing.ts";
import { adviceOnNumbers } from "./numbers.ts";

/** The place in the user's source of a place in the code that runs; undefined if it is in no source. */
export type Locate = (line: number, column: number) => string | undefined;

/** The file name under which the user's code runs. */
export const CODE = "code";
/** With its place and notes, a message must fit the 16 KiB that the node keeps of a run's standard error. */
const MESSAGE_BYTES_MAX = 15_000;
const EXCERPT_CHARS_MAX = 120;
const CALLERS_MAX = 2;
/** A missing global, or a `require` that the build could not follow, such as one of native code. */
const GAP = /^(ReferenceError: |Error: (Module not found in bundle|Dynamic require of|Cannot find module))/;

/** One line, such as `main.ts:3: TypeError: not a function (called from main.ts:9)`. */
export function errorText(thrown: unknown, locate: Locate, code: string): string {
  const whole = shown(thrown).trim().replace(/\s*\n\s*/g, " ");
  // Template engines put the cause last.
  const message = withoutMiddle(whole);
  const stack = thrown instanceof Error ? String(thrown.stack) : "";
  const frames = [...stack.matchAll(new RegExp(`^ +at (?:.* \\()?${CODE}:(\\d+):(\\d+)\\)?$`, "gm"))];
  const places = [...new Set(frames.flatMap(([, line, column]) => [locate(+line, +column)]))]
    .filter((place) => place !== undefined);
  const own = places.filter((place) => !place.startsWith("npm:"));
  const [first, ...callers] = own.length > 0 ? own : places;
  const notes = [
    // QuickJS does not say which function is missing.
    ...frames.length > 0 && /: not a (function|constructor)$/.test(message)
      ? [`at ${excerpt(code, +frames[0][1], +frames[0][2])}`]
      : [],
    ...adviceFor(message, places[0]),
    ...adviceOnNumbers(message),
    ...first === places[0] ? [] : [`in ${places[0]}`],
    ...callers.length === 0 ? [] : [`called from ${callers.slice(0, CALLERS_MAX).join(", ")}`],
  ];
  return `${first ? `${first}: ` : ""}${message}${notes.length > 0 ? ` (${notes.join("; ")})` : ""}\n`;
}

/** The beginning and the end, if the whole text is too long as UTF-8. */
function withoutMiddle(text: string): string {
  const bytesOf = (part: string) => part.replace(/[\u0800-\uffff]/g, "...").replace(/[^ -~]/g, "..").length;
  if (text.length <= MESSAGE_BYTES_MAX && bytesOf(text) <= MESSAGE_BYTES_MAX) return text;
  // A character takes at most three bytes.
  const half = MESSAGE_BYTES_MAX / 3 / 2;
  return `${text.slice(0, half)} … ${text.slice(-half)}`;
}

/** In the user's own code, a missing global is more likely a typing error. */
function adviceFor(message: string, place: string | undefined): string[] {
  if (message.endsWith(": Intl is not defined")) return [INTL_ADVICE];
  const isGap = GAP.test(message) && place?.startsWith("npm:");
  return isGap ? ["if the package needs all of Node, write a server: lux9 server new"] : [];
}

function excerpt(code: string, line: number, column: number): string {
  const text = code.split("\n", line).at(-1)!;
  const start = Math.max(0, Math.min(column - EXCERPT_CHARS_MAX / 2, text.length - EXCERPT_CHARS_MAX));
  return text.slice(start, start + EXCERPT_CHARS_MAX).trim();
}
