/** Editing a document of the server `documents`. */
import assert from "node:assert/strict";
import type { Person } from "./person.ts";

const EDITABLE = "/docs/edit/todo.json";

export async function editingDocuments(me: Person): Promise<void> {
  const { page, lab } = me;
  const area = me.find("textbox", "Text");
  const stored = async () => JSON.parse((await lab.read("/docs/todo.json"))!);
  const type = async (old: string, text: string) => area.fill((await area.inputValue()).replace(old, text));
  async function saveElsewhere(change: object): Promise<void> {
    await lab.put(EDITABLE, JSON.stringify({ ...JSON.parse((await lab.read(EDITABLE))!), ...change }));
  }
  async function save(message: string): Promise<void> {
    await page.evaluate(() => document.querySelectorAll(".message").forEach((one) => one.remove()));
    await me.press("Save");
    await page.locator(".message").getByText(message, { exact: true }).waitFor();
  }

  await lab.lux9("server", "add", "documents", "--at", "/docs", "--option", "store=/data/state");
  await lab.put(EDITABLE, '{"items": ["tea"], "shop": "corner"}');
  await me.open("files", "/docs/todo.json");
  await me.press("Edit");
  await type('"tea"', '"tea", "milk"');
  await saveElsewhere({ day: "Monday" });
  await save("Saved");
  assert.deepEqual(await stored(), { day: "Monday", items: ["tea", "milk"], shop: "corner" });
  assert.match(await area.inputValue(), /Monday/);

  await type('"milk"', '"milk", bread');
  const refused = await area.inputValue();
  await me.press("Save");
  await me.sees(/was not saved\. Line \d+/, page.getByRole("alert"));
  assert.equal(await area.inputValue(), refused);
  await me.check("document-refused");
  await type("bread", '"bread"');
  await save("Saved");
  assert.deepEqual((await stored()).items, ["tea", "milk", "bread"]);
  assert.equal(await page.getByRole("alert").count(), 0);

  await type("corner", "market");
  await saveElsewhere({ shop: "mall" });
  await save("Saved. The document has 1 conflict");
  await me.check("document-conflict");
  await area.fill(JSON.stringify({ ...JSON.parse(await area.inputValue()), $conflicts: [] }));
  await save("Saved");

  await type("Monday", "Friday");
  await lab.lux9("rm", EDITABLE);
  await me.press("Save");
  await me.press("Save mine anyway");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal((await stored()).day, "Friday");
}
