/** A save keeps the cursor in its text, and always leaves a way to keep the text. */
import assert from "node:assert/strict";
import type { Person } from "../person.ts";

export const STEPS = [
  typingOnInAText,
  typingOnInADocument,
  savingARenamedDocument,
  savingInARenamedFolder,
  savingWhileAProgramAppends,
];

async function edit(me: Person, path: string, text: string): Promise<void> {
  await me.lab.put(path, text);
  await me.open("files", path);
  await me.press("Edit");
}

/** Puts the cursor behind a part of the editor's text. */
function pointAt(me: Person, part: string): Promise<void> {
  return me.find("textbox", "Text").evaluate((area: HTMLTextAreaElement, part) => {
    area.focus();
    area.selectionStart = area.selectionEnd = area.value.indexOf(part) + part.length;
  }, part);
}

async function saveByKey(me: Person): Promise<void> {
  await me.dismissMessages();
  await me.page.keyboard.press("Control+s");
  await me.sees(/^Saved/, me.page.locator(".message"));
}

async function typingOnInAText(me: Person): Promise<void> {
  const path = "/data/cursor.txt";
  await edit(me, path, "one\ntwo\nthree\n");
  await pointAt(me, "three");
  await me.page.keyboard.type(" and");
  await me.lab.put(path, "a new first line\none\ntwo\nthree\n");
  await saveByKey(me);
  await me.page.keyboard.type(" four");
  await saveByKey(me);
  assert.equal(await me.lab.read(path), "a new first line\none\ntwo\nthree and four\n");
}

async function typingOnInADocument(me: Person): Promise<void> {
  const { page, lab } = me;
  const path = "/docs/edit/trip.json";
  await lab.lux9("server", "add", "documents", "--at", "/docs", "--option", "store=/data/state");
  await edit(me, path, '{"items": ["tea"], "title": "Trip"}');
  await pointAt(me, "Trip");
  await page.keyboard.type(" to");
  await lab.put(path, (await lab.read(path))!.replace('"tea"', '"tea", "a long new item of the list"'));
  await saveByKey(me);
  await page.keyboard.type(" Rome");
  await saveByKey(me);
  assert.deepEqual(JSON.parse((await lab.read("/docs/trip.json"))!), {
    items: ["tea", "a long new item of the list"],
    title: "Trip to Rome",
  });
}

async function savingARenamedDocument(me: Person): Promise<void> {
  const title = async (name: string) => JSON.parse((await me.lab.read(`/docs/${name}`))!).title;
  await edit(me, "/docs/edit/old.json", '{"title": "Trip"}');
  await pointAt(me, "Trip");
  await me.page.keyboard.type("s");
  await me.lab.lux9("mv", "/docs/edit/old.json", "/docs/edit/new.json");
  await me.press("Save");
  await me.press("Save mine anyway");
  await me.find("heading", "new.json").waitFor();
  assert.equal(await title("new.json"), "Trips");

  await me.press("Edit");
  await pointAt(me, "Trips");
  await me.page.keyboard.type(" abroad");
  await me.press("Save as…");
  await me.names("copy.json");
  assert.deepEqual([await title("new.json"), await title("copy.json")], ["Trips", "Trips abroad"]);

  await me.open("files", "/docs");
  await me.press("New file");
  await me.find("textbox", "Name").fill("a.json");
  await me.press("Create");
  await me.sees(/created, removed or renamed in this folder/);
  await me.press("Cancel");
}

async function savingInARenamedFolder(me: Person): Promise<void> {
  await edit(me, "/data/before/a.txt", "one\r\n");
  await me.find("textbox", "Text").fill("mine\n");
  await me.check("editor");
  await me.lab.lux9("mv", "/data/before", "/data/after");
  await me.press("Save");
  await me.page.getByRole("dialog").getByRole("button", { name: "Save as…" }).click();
  await me.press("after");
  await me.press("Save here");
  await me.find("textbox", "Name").press("Enter");
  await me.sees("a.txt already exists");
  await me.names("b.txt");
  await me.find("heading", "b.txt").waitFor();
  assert.deepEqual(
    [await me.lab.read("/data/after/a.txt"), await me.lab.read("/data/after/b.txt")],
    ["one\r\n", "mine\r\n"],
  );
}

async function savingWhileAProgramAppends(me: Person): Promise<void> {
  const { page, lab } = me;
  const path = "/data/busy.log";
  let log = "first\nsecond\nthird\n";
  await edit(me, path, log);
  await me.find("textbox", "Text").fill(log.replace("first", "mine"));
  await page.context().route("**/files/data/busy.log", async (route) => {
    if (route.request().method() === "PUT") await lab.put(path, log += `line ${log.length}\n`);
    await route.continue();
  });
  await me.press("Save");
  await me.sees("Another program keeps changing this file");
  await page.context().unrouteAll();
  await me.dismissMessages();
  await me.press("Try again");
  await me.sees("Saved, and merged");
  assert.equal(await lab.read(path), log.replace("first", "mine"));
}
