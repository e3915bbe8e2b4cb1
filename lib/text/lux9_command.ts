import { shellWord } from "./shell_word.ts";

/** A command of Lux9 that a user can paste into a shell. */
export function commandOf(...words: string[]): string {
  return ["lux9", ...words].map(shellWord).join(" ");
}

/** The options by which a command finds its node. */
export interface Target {
  readonly addr?: string;
  readonly home?: string;
}

/** Points a suggested command at the node that has suggested it. It may have `&&`, and end in a comment. */
export function withTarget(command: string, { addr, home }: Target): string {
  const words = wordsOf(command);
  // `certificate` usually runs on another machine, and `token` works on a home's files.
  if (words[0] !== "lux9" || words[1] === "certificate" || / # on \S+$/.test(command)) return command;
  const flags = [
    ...addr === undefined || words[1] === "token" ? [] : ["--addr", addr],
    ...home === undefined ? [] : ["--home", home],
  ].map(shellWord);
  const end = words.findIndex((word) => word === "#" || word === "--");
  return words.toSpliced(end < 0 ? words.length : end, 0, ...flags)
    .flatMap((word) => word === "&&" ? [...flags, word] : word).join(" ");
}

/** Separates a suggested command from the comment at its end. */
export function splitComment(line: string): { command: string; comment?: string } {
  const words = wordsOf(line);
  const at = words.indexOf("#");
  if (at < 0) return { command: line };
  return { command: words.slice(0, at).join(" "), comment: words.slice(at + 1).join(" ") };
}

/** The arguments of a command whose words `shellWord` has quoted. */
export function argvOf(command: string): string[] {
  const words = wordsOf(command);
  if (words.includes("&&")) return ["bash", "-c", command];
  const fromHex = (bytes: string) =>
    new TextDecoder().decode(Uint8Array.fromHex(bytes.replaceAll("\\x", "")));
  return words.map((word) =>
    word.startsWith("$'")
      ? word.slice(2, -1).replace(/(\\x\w\w)+/g, fromHex)
      : word.replace(/'([^']*)'|\\(.)/g, "$1$2")
  );
}

function wordsOf(command: string): string[] {
  return command.match(/(?:'[^']*'|\\.|\S)+/g) ?? [];
}
