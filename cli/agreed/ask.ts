import { concatenate } from "../../lib/concatenate.ts";
import { O, type Tree } from "../../9p/client_only.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import type { Answers, Request } from "../../mesh/consensus/agreed/mod.ts";
import { Exit } from "../base/exit.ts";

const RPC = "/agreed/.rpc";

/** Sends a request to `/agreed`, and returns its final answer. Throws the node's reason. */
export async function ask<R extends Request>(
  tree: Tree,
  request: R,
  signal?: AbortSignal,
): Promise<Answers[R["kind"]]> {
  const file = await tree.open(RPC, O.RDWR, signal).catch((thrown) => {
    if (errnoOf(thrown) === Errno.EACCES) {
      throw new NineError("EACCES", "Only the node's owner may do that in /agreed");
    }
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    throw new Exit(
      "failed",
      `${RPC} does not exist: the server is no Lux9 node, or lux9.yaml mounts something there`,
    );
  });
  try {
    const bytes = new TextEncoder().encode(JSON.stringify(request));
    for (let at = 0; at < bytes.length;) {
      at += await file.write(at, bytes.subarray(at, at + file.iounit), signal);
    }
    const parts: Uint8Array[] = [];
    do parts.push(await file.readBytes(0, file.iounit, signal)); while (
      (parts.at(-1)!.at(-1) ?? 0x0a) !== 0x0a
    );
    const answer = JSON.parse(new TextDecoder().decode(concatenate(parts)));
    if (answer.error) throw new NineError(answer.error, answer.reason);
    return answer;
  } finally {
    file.letGo();
  }
}

/** Whether a clean path is in the node's own `/agreed`. */
export async function isAgreed(tree: Tree, path: string): Promise<boolean> {
  return `${path}/`.startsWith("/agreed/") && await tree.stat(RPC).then(() => true, () => false);
}

/** The part of a clean path below `/agreed`. `option` is what needs it to be there. */
export function belowAgreed(path: string, option: string): string {
  if (`${path}/`.startsWith("/agreed/")) return path.slice("/agreed/".length);
  throw new Exit("usage", `${option} is for files in /agreed`);
}
