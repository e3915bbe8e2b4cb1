import { NineError, PROGRAM_ROOT, reasonOf } from "../../os/mod.ts";
import { withConfinementAdvice } from "./confinement_advice.ts";
import { failedPathOf } from "./tree_errors.ts";
import { withoutMiddle } from "../../lib/text/without_middle.ts";

const REASON_CHARS_MAX = 1000;
/** The grants that give each of Deno's permissions. */
const GRANTS: Readonly<Record<string, string>> = {
  read: "grants.read",
  write: "grants.write",
  net: "grants.connect or grants.listen",
};
/** Frames below this URL are Lux9's own. */
const LUX9 = new URL(`file://${PROGRAM_ROOT}/`).href;

/** One line for something that a server threw: its message, and its place in the server's source. */
export function describeFault(thrown: unknown, censor = (message: string) => message): string {
  const kind = thrown instanceof Error && !(thrown instanceof NineError) && thrown.name !== "Error"
    ? `${thrown.name}: `
    : "";
  const place = /file:\/\/\S+:\d+:\d+/.exec(framesOf(thrown)[0] ?? "")?.[0];
  const message = censor(messageOf(thrown)).trim().replace(/\s*\n\s*/g, " ").replace(/file:\/\/\S*\//g, "");
  return `${kind}${withoutMiddle(message, REASON_CHARS_MAX)}${
    place ? ` (${place.slice(place.lastIndexOf("/") + 1)})` : ""
  }`;
}

/** Writes the message and the server's own part of the stack to the log. */
export function logFault(thrown: unknown, during = ""): void {
  const head = thrown instanceof Error ? `${thrown.name}: ${messageOf(thrown)}` : Deno.inspect(thrown);
  console.error([during + head, ...framesOf(thrown)].join("\n"));
}

/** Deno's advice about a flag is of no use to a server. */
function messageOf(thrown: unknown): string {
  const path = failedPathOf(thrown);
  if (path !== undefined) return `${path} in the node's tree: ${reasonOf(thrown)}`;
  if (thrown instanceof NineError) return thrown.message;
  return withConfinementAdvice(reasonOf(thrown)).replace(
    /, run again with the --allow-(\w+) flag/,
    (_, kind) => kind in GRANTS ? `: grant it in lux9.yaml, with ${GRANTS[kind]}` : ", which no server has",
  );
}

function framesOf(thrown: unknown): string[] {
  const stack = thrown instanceof Error ? thrown.stack ?? "" : "";
  return stack.split("\n").filter((line) => /^\s+at .*file:\/\//.test(line) && !isOwnFrame(line));
}

function isOwnFrame(line: string): boolean {
  return ["9p", "sdk", "os", "lib"].some((folder) => line.includes(`${LUX9}${folder}/`));
}
