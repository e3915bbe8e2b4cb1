import { asUsage, Exit } from "../base/exit.ts";
import { parseSize } from "../../lib/amounts.ts";
import { loadFormat } from "../../services/jobs/vaults/client.ts";

export const KEY_HELP = "the file with the paper key (default: ask, or read the standard input)";

const KEY_FILE_BYTES_MAX = 4096;

/** The size of a cache, as typed. */
export function boundIn(text: string): number {
  const bytes = parseSize(text);
  if (Number.isSafeInteger(bytes) && bytes >= 1e6) return bytes;
  throw new Exit(
    "usage",
    `${JSON.stringify(text)} is no limit: write a size of 1MB or more, as 500MB or 20GiB`,
  );
}

/** The paper key from a file. For `-` it comes from the standard input, or is asked for on a terminal. */
export async function readPaperKey(file: string): Promise<string> {
  const text = file === "-" && Deno.stdin.isTerminal() ? prompt("Paper key:") ?? "" : await readSome(file);
  if (text.trim() === "") throw new Exit("usage", "No paper key came: type it, or name its file with --key");
  const { paperKeyIn } = await loadFormat();
  return asUsage(() => paperKeyIn(text));
}

async function readSome(file: string): Promise<string> {
  if (/^AGE-SECRET-KEY-/i.test(file)) {
    throw new Exit(
      "usage",
      "--key takes a file, as other users can see a command line: --key - asks for the key",
    );
  }
  let text = "";
  for await (const piece of file === "-" ? Deno.stdin.readable : (await Deno.open(file)).readable) {
    text += new TextDecoder().decode(piece);
    if (text.length > KEY_FILE_BYTES_MAX) {
      throw new Exit("usage", `The paper key is one line, and this has over ${KEY_FILE_BYTES_MAX} bytes`);
    }
  }
  return text;
}
