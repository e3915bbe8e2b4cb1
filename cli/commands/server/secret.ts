import type { Command } from "commander";
import { askServers } from "../../../faces/client/control/mod.ts";
import { Exit } from "../../exit.ts";
import { print, visible } from "../../output.ts";
import { reach, type Where, withWhere } from "../../reach.ts";
import { progress } from "../../terminal/mod.ts";

/** With its escapes, it must fit a line of a control file. */
const SECRET_BYTES_MAX = 6000;
const [INTERRUPT, END_OF_INPUT, BACKSPACE, DELETE] = ["\x03", "\x04", "\b", "\x7f"];

export function defineSecret(command: Command): void {
  withWhere(command)
    .argument("<name>", "the secret's name")
    .option("--rm", "delete the secret")
    .addHelpText(
      "after",
      `
The value is read from the standard input, without its last newline. On a terminal it is not shown. It is kept in the node's
home, not in lux9.yaml. A server that is granted the secret gets the value at its next start.

Examples:
  lux9 server secret token < token.txt
  lux9 server add feeds ./feeds.ts --secret token
  lux9 server secret --rm token`,
    )
    .action(store);
}

async function store(name: string, { rm, ...where }: Where & { rm?: boolean }): Promise<void> {
  await using tree = await reach(where);
  progress.end();
  const value = rm ? null : Deno.stdin.isTerminal() ? await typedValue() : await pipedValue();
  if (value === "") throw new Exit("usage", "The secret is empty: give it on the standard input");
  await askServers(tree, ["secret", name, JSON.stringify(value)]);
  print(visible(`${rm ? "Deleted" : "Stored"} the secret ${name}`));
}

async function pipedValue(): Promise<string> {
  let value = "";
  for await (const text of input()) value += text;
  return value.replace(/\r?\n$/, "");
}

async function typedValue(): Promise<string> {
  const typed: string[] = [];
  Deno.stdin.setRaw(true);
  try {
    Deno.stderr.writeSync(new TextEncoder().encode("Value: "));
    for await (const text of input()) {
      for (const key of text) {
        if (key === INTERRUPT) throw new Exit("interrupted", "");
        if (["\r", "\n", END_OF_INPUT].includes(key)) return typed.join("");
        if (key === BACKSPACE || key === DELETE) typed.pop();
        else typed.push(key);
      }
    }
    return "";
  } finally {
    Deno.stdin.setRaw(false);
    console.error();
  }
}

async function* input(): AsyncGenerator<string> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  const piece = new Uint8Array(SECRET_BYTES_MAX);
  let total = 0;
  for (let count: number | null = 0; count !== null;) {
    count = await Deno.stdin.read(piece);
    if ((total += count ?? 0) > SECRET_BYTES_MAX) {
      throw new Exit(
        "failed",
        `A secret has at most ${SECRET_BYTES_MAX} bytes: grant a file with --read instead`,
      );
    }
    try {
      yield decoder.decode(piece.subarray(0, count ?? 0), { stream: count !== null });
    } catch {
      throw new Exit("failed", "A secret is text in UTF-8: encode it, such as with base64");
    }
  }
}
