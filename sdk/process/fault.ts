import { NineError, reasonOf } from "../../os/mod.ts";

const REASON_CHARS_MAX = 1000;
/** Frames below this URL are Lux9's own. */
const LUX9 = new URL("../../", import.meta.url).href;

/** One line for something that a server threw: its message, and its place in the server's source. */
export function describeFault(thrown: unknown, censor = (message: string) => message): string {
  const kind = thrown instanceof Error && !(thrown instanceof NineError) && thrown.name !== "Error"
    ? `${thrown.name}: `
    : "";
  const place = /file:\/\/\S+:\d+:\d+/.exec(framesOf(thrown)[0] ?? "")?.[0];
  const message = censor(reasonOf(thrown)).trim().replace(/\s*\n\s*/g, " ").slice(0, REASON_CHARS_MAX);
  return `${kind}${message}${place ? ` (${place.slice(place.lastIndexOf("/") + 1)})` : ""}`;
}

/** Writes the message and the server's own part of the stack to the log. */
export function logFault(thrown: unknown, during = ""): void {
  const head = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : Deno.inspect(thrown);
  console.error([during + head, ...framesOf(thrown)].join("\n"));
}

function framesOf(thrown: unknown): string[] {
  const stack = thrown instanceof Error ? thrown.stack ?? "" : "";
  return stack.split("\n").filter((line) => /^\s+at .*file:\/\//.test(line) && !isOwnFrame(line));
}

function isOwnFrame(line: string): boolean {
  return ["9p", "sdk", "os", "lib"].some((folder) => line.includes(`${LUX9}${folder}/`));
}
