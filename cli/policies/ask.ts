import { basename } from "node:path";
import { Errno, errnoOf, NineError, O, phraseOf, pieces, type Tree } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { yamlText } from "../../lib/yaml/mod.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import type { Draft } from "../../services/policies/mod.ts";

const QUERY = "/policies/query";
const DRAFT_BYTES_MAX = 1024 * 1024;

/** Asks the node a question about its policies. */
export async function ask<Answer>(question: object, options: ConnectOptions): Promise<Answer> {
  await using tree = await connectToNode(options);
  return await askIn(tree, question);
}

export async function askIn<Answer>(tree: Tree, question: object): Promise<Answer> {
  await using file = await onPath(QUERY, () => tree.open(QUERY, O.RDWR));
  const bytes = new TextEncoder().encode(JSON.stringify(question));
  for (let done = 0; done < bytes.byteLength;) done += await file.write(done, bytes.subarray(done));
  const parts: Uint8Array[] = [];
  for await (const piece of pieces(file, { size: 0 })) parts.push(piece.slice());
  const { answer, error } = JSON.parse(new TextDecoder().decode(concatenate(parts)));
  if (error !== undefined) throw new Exit("explain" in question ? "usage" : "failed", error);
  return answer;
}

export interface DraftOptions {
  readonly as?: string;
  readonly agreed?: boolean;
}

export type TextDraft = Draft & { readonly text: string };

/** Files of this machine as drafts. */
export function draftsOf(files: readonly string[], options: DraftOptions): TextDraft[] {
  if (options.as !== undefined && files.length !== 1) throw new Exit("usage", "--as needs exactly one draft");
  return files.map((file) => ({
    name: basename(options.as ?? file),
    label: file,
    text: textOf(file),
    isAgreed: options.agreed ?? false,
  }));
}

function textOf(file: string): string {
  let errno: number = Errno.EFBIG;
  try {
    if (Deno.statSync(file).size <= DRAFT_BYTES_MAX) return yamlText(Deno.readFileSync(file));
  } catch (thrown) {
    errno = errnoOf(thrown);
  }
  throw new NineError(errno, `${visible(file)}: ${phraseOf(errno)}`);
}
