import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Tree } from "../../9p/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import { ignoredText } from "./ignored_paths.ts";

Deno.test("ignoredText: reads an ignore file in UTF-16, or whose lines end with CR alone", async () => {
  const row = { folder: "/home/ann/work", path: "/data/work" } as FolderRow;
  for (const bytes of [Buffer.from("\ufeff*.tmp\r\n", "utf16le"), Buffer.from("# mine\r*.tmp\r")]) {
    const tree = {
      readFile: () => Promise.resolve(bytes),
      readText: () => Promise.resolve(bytes.toString()),
      stat: () => Promise.resolve({ mode: 0o100644 }),
    } as unknown as Tree;
    const asker = { isOnNode: false, argumentsText: String };
    assert.match(await ignoredText(tree, [row], ["/data/work/a.tmp"], asker) ?? "", /a rule in \.lux9ignore/);
  }
});
