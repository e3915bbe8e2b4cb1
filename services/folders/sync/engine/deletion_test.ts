import assert from "node:assert/strict";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { BaseIndex } from "../bases/base_index.ts";
import { Disk } from "../disk/disk.ts";
import { Replacer } from "../disk/replacer.ts";
import { hashOf } from "../entry.ts";
import { Backlog } from "../pending/backlog.ts";
import { deleted } from "./deletion.ts";
import { Pass, type PassOptions } from "./pass.ts";
import { recorded } from "./seen.ts";

const FILES = ["dir/same", "dir/longer", "dir/as long", "dir/below/edited"];
const EDITS = {
  "dir/longer": "old and new",
  "dir/as long": "new",
  "dir/below/edited": "new",
  "dir/added": "new",
};

Deno.test("a directory that another node has deleted keeps the files that were edited or added here", () =>
  inFolder(async (root) => {
    Deno.mkdirSync(`${root}/dir/below`, { recursive: true });
    using disk = new Disk(root);
    using index = new BaseIndex(":memory:");
    using stack = new DisposableStack();
    const replacer = stack.adopt(new Replacer("test", root), (replacer) => replacer.close());
    for (const path of FILES) {
      Deno.writeTextFileSync(`${root}/${path}`, "old");
      Deno.utimeSync(`${root}/${path}`, 1000, 1000);
    }
    for (const path of ["dir", "dir/below", ...FILES]) {
      const entry = disk.stat(path)!;
      const both = recorded(entry, []);
      const kind = FILES.includes(path) ? "file" : "directory";
      const hashes = kind === "file" ? hashOf(new TextEncoder().encode("old")) : "";
      index.set(path, { kind, size: entry.size, hashes, folder: both, tree: both });
    }
    for (const [path, text] of Object.entries(EDITS)) Deno.writeTextFileSync(`${root}/${path}`, text);

    const pass = new Pass({
      disk,
      index,
      replacer,
      backlog: new Backlog(),
      direction: "both",
      deleting: new Map([["dir", { isRoutine: false }]]),
      thin: { keep: () => Promise.resolve() },
      signal: new AbortController().signal,
      mark() {},
      onStep() {},
    } as unknown as PassOptions);
    // On a slow machine, it would commit to a volume, and this test has none.
    pass.pace = () => Promise.resolve();
    await deleted(
      pass,
      { path: "dir", folder: disk.stat("dir"), tree: undefined, base: index.get("dir") },
      "folder",
    );

    for (const [path, text] of Object.entries(EDITS)) {
      assert.equal(Deno.readTextFileSync(`${root}/${path}`), text);
    }
    assert.equal(disk.stat("dir/same"), undefined);
  }));
