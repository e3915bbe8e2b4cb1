import { Exit } from "../exit.ts";
import { progress } from "./progress.ts";

const INTERRUPT = "\x03";
const END_OF_INPUT = "\x04";
const BACKSPACE = "\b";
const DELETE = "\x7f";

export interface SecretQuestion {
  readonly prompt: string;
  readonly bytesMax: number;
  /** The error for a longer one. */
  readonly tooLong: string;
}

/** A line typed on the terminal without echo, or else the whole standard input without its last newline. */
export async function readSecret(question: SecretQuestion): Promise<string> {
  progress.end();
  if (Deno.stdin.isTerminal()) return await typed(question);
  let value = "";
  for await (const text of input(question)) value += text;
  return value.replace(/\r?\n$/, "");
}

async function typed(question: SecretQuestion): Promise<string> {
  const keys: string[] = [];
  Deno.stdin.setRaw(true);
  try {
    Deno.stderr.writeSync(new TextEncoder().encode(question.prompt));
    for await (const text of input(question)) {
      for (const key of text) {
        if (key === INTERRUPT) throw new Exit("interrupted", "");
        if (["\r", "\n", END_OF_INPUT].includes(key)) return keys.join("");
        if (key === BACKSPACE || key === DELETE) keys.pop();
        else keys.push(key);
      }
    }
    return "";
  } finally {
    Deno.stdin.setRaw(false);
    console.error();
  }
}

async function* input({ bytesMax, tooLong }: SecretQuestion): AsyncGenerator<string> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  const piece = new Uint8Array(bytesMax);
  let total = 0;
  for (let count: number | null = 0; count !== null;) {
    count = await Deno.stdin.read(piece);
    if ((total += count ?? 0) > bytesMax) throw new Exit("failed", tooLong);
    try {
      yield decoder.decode(piece.subarray(0, count ?? 0), { stream: count !== null });
    } catch {
      throw new Exit("failed", "A secret is text in UTF-8: encode it, such as with base64");
    }
  }
}
