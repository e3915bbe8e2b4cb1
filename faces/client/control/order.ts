import { errnoOf, NineError, O, pieces, type Tree } from "../../../9p/mod.ts";
import { quoteWord } from "../../../servers/ctl/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { readErrors } from "./error_log.ts";

/** Writes one line to a control file. A refusal is thrown with the reason from the node's log. */
export async function order(tree: Tree, words: readonly string[], ctl: string): Promise<void> {
  await withReason(tree, ctl, async () => {
    await using file = await tree.open(ctl, O.WRONLY);
    await file.write(0, lineOf(words));
  });
}

/** Writes one line to a file that answers it, and returns the answer. */
export function ask(tree: Tree, words: readonly string[], path: string): Promise<string> {
  return withReason(tree, path, async () => {
    await using file = await tree.open(path, O.RDWR);
    await file.write(0, lineOf(words));
    const parts: Uint8Array[] = [];
    for await (const piece of pieces(file, { size: 0 })) parts.push(piece.slice());
    return new TextDecoder().decode(concatenate(parts));
  });
}

function lineOf(words: readonly string[]): Uint8Array {
  return new TextEncoder().encode(`${words.map(quoteWord).join(" ")}\n`);
}

async function withReason<T>(tree: Tree, ctl: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (thrown) {
    const logged = (await readErrors(tree).catch(() => [])).findLast(({ request, path }) =>
      request === "Twrite" && (path === undefined || path === ctl)
    );
    throw logged ? new NineError(errnoOf(thrown), escapeText(logged.reason)) : thrown;
  }
}
