import assert from "node:assert/strict";
import { whyOutgrown } from "./outgrown.ts";

Deno.test("a refused rollback names a converted vault before a setting that the user could undo", async () => {
  await using stack = new AsyncDisposableStack();
  const home = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  await Deno.writeTextFile(`${home}/lux9.yaml`, "folders: [{folder: /photos, backup: {}}]");
  await Deno.mkdir(`${home}/vaults/links/usb`, { recursive: true });
  const link = { volume: "photos", memory: { head: { format: 4 } } };
  await Deno.writeTextFile(`${home}/vaults/links/usb/link.json`, JSON.stringify(link));
  assert.match(await whyOutgrown(home, `${home}/older`) ?? "", /cannot read the vault of photos/);
});
