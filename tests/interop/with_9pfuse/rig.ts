import assert from "node:assert/strict";
import { LAUNCHER } from "../../../os/mod.ts";
import { run } from "../command.ts";
import { guard } from "../guard.ts";

const CLEAN_UP = 'fusermount -u -z "$1/tree"; rm -rf --one-file-system "$1"';

/** A folder with a mount of `lux9 mount --with 9pfuse` on its subfolder `tree`. */
export interface Mounted extends AsyncDisposable {
  readonly folder: string;
  readonly tree: string;
  /** The warnings that the command printed. */
  readonly warnings: string;
}

export async function mountWith9pfuse(socket: string): Promise<Mounted> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-with-9pfuse-" });
  const tree = `${folder}/tree`;
  const guarded = guard(CLEAN_UP, folder);
  const dispose = async () => {
    await run("sh", ["-c", CLEAN_UP, "sh", folder]);
    await guarded[Symbol.asyncDispose]();
  };
  try {
    await Deno.mkdir(tree);
    const { code, stderr } = await run(LAUNCHER, [
      "mount",
      "--with",
      "9pfuse",
      "--addr",
      `unix!${socket}`,
      tree,
    ]);
    assert.equal(code, 0, stderr);
    return { folder, tree, warnings: stderr, [Symbol.asyncDispose]: dispose };
  } catch (thrown) {
    await dispose();
    throw thrown;
  }
}
