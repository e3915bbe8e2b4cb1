import assert from "node:assert/strict";
import { lockHome } from "../../node/home/lock.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { lux9, ok } from "../support/lux9_command.ts";

export interface VaultNode extends Awaited<ReturnType<typeof liveNode>> {
  readonly usb: string;
  readonly key: string[];
  on(...words: string[]): Promise<string>;
  fails(reason: RegExp, ...words: string[]): Promise<void>;
}

/** A node in this process, and the folder `usb` and a paper key for its vault. */
export async function startNode(): Promise<VaultNode> {
  const node = await liveNode();
  const { home } = node;
  // Commands know by the home's lock that a node runs.
  const lock = lockHome(home, "")!;
  const key = `${home}/a/key`;
  Deno.writeTextFileSync(key, await newPaperKey());
  return {
    ...node,
    usb: `${home}/a/usb`,
    key: ["--key", key],
    on: (...words: string[]) => ok(...words, "--home", home),
    async fails(reason: RegExp, ...words: string[]): Promise<void> {
      const { code, out, err } = await lux9(...words, "--home", home);
      assert.equal(code, 1, out);
      assert.match(err, reason);
      assert.doesNotMatch(out, /up to date|can be restored/);
    },
    [Symbol.asyncDispose]: () => (lock.release(), node[Symbol.asyncDispose]()),
  };
}
