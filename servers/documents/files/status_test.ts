import assert from "node:assert/strict";
import { RefusedTexts } from "../../../lib/saves/mod.ts";
import { MemoryNode } from "../testing/memory_node.ts";
import { Drafts } from "./drafts.ts";
import { Status } from "./status.ts";

Deno.test("a file that is no document is reported until its user removes it", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const node = stack.use(await MemoryNode.start());
  const scratch = new Drafts(`${folder}/scratch`);
  const refused = new RefusedTexts(`${folder}/refused`, { shownAt: "refused", bytesMax: 1000 });
  const status = new Status(node.documents, () => {}, refused, scratch);
  const reported = (user?: string) => status.findings(user).map(({ name }) => name);
  const lastYear = new Date(Date.now() - 365 * 86_400_000);
  for (const name of ["notes.txt", "todo.json~", "todo.json.bak"]) {
    scratch.write("ada", name, Uint8Array.of(1));
    Deno.utimeSync(`${scratch.folder}/ada/${name}`, lastYear, lastYear);
  }
  scratch.write("ada", "tmp.1", Uint8Array.of(1));
  assert.deepEqual([reported(), reported("ada"), reported("bob")], [["notes.txt"], ["notes.txt"], []]);
  scratch.remove("ada", "notes.txt");
  assert.deepEqual(reported(), []);
});
