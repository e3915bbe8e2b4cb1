import assert from "node:assert/strict";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { isClosed } from "../disk/closed_folder.ts";
import { keepPrivate } from "./keep_private.ts";

/** Adds a folder that lies in a private directory. Returns the modes of the folder and of the tree afterwards. */
async function add(above, { folder = 0o755, tree = 0o755, filled = "", direction = "both", isMade = false }) {
  const root = await Deno.makeTempDir({ dir: above });
  await Deno.chmod(root, folder);
  if (filled.includes("folder")) await Deno.writeTextFile(`${root}/file`, "");
  const calls = {
    modes: () => [tree],
    list: () => new Set(filled.includes("tree") ? ["file"] : []),
    setMode: (mode) => tree = mode,
  };
  await keepPrivate({ root, isMade, direction, tree: calls });
  return [(await Deno.stat(root)).mode & 0o777, tree];
}

Deno.test("other users are kept out by a directory's own mode, or by one above that they cannot pass", () => {
  for (const modes of [[0o750], [0o711], [0o744], [0o755, 0o755, 0o754]]) {
    assert.ok(isClosed(modes), `${modes}`);
  }
  for (const modes of [[0o755], [0o705, 0o711]]) assert.ok(!isClosed(modes), `${modes}`);
});

Deno.test("the side that is about to get private files is closed, unless others may rely on its mode", () =>
  inFolder(async (above) => {
    const rows = [
      [{ tree: 0o700, filled: "tree" }, 0o700, 0o700],
      [{ tree: 0o700, isMade: true }, 0o700, 0o700],
      [{ tree: 0o700 }, 0o755, 0o700],
      [{ tree: 0o700, filled: "tree and folder" }, 0o755, 0o700],
      [{ tree: 0o700, filled: "tree", direction: "send-only" }, 0o755, 0o700],
      [{ tree: 0o700, filled: "tree", folder: 0o750 }, 0o750, 0o700],
      [{ filled: "folder" }, 0o755, 0o700],
      [{ filled: "folder", direction: "send-only" }, 0o755, 0o700],
      [{ filled: "folder", direction: "receive-only" }, 0o755, 0o755],
      [{ filled: "tree and folder" }, 0o755, 0o755],
      [{ filled: "tree and folder", folder: 0o700 }, 0o700, 0o700],
      [{ filled: "tree", folder: 0o700 }, 0o700, 0o755],
      [{ isMade: true }, 0o755, 0o755],
    ];
    for (const [facts, ...modes] of rows) {
      assert.deepEqual(await add(above, facts), modes, JSON.stringify(facts));
    }
  }));
