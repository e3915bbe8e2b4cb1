/** Sorting, selecting, moving, packing, sharing and finding files. Each step starts where the one before ended. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Person } from "./person.ts";

const DESK = "/data/desk";

export async function sorting(me: Person): Promise<void> {
  const files = {
    "b.txt": "x".repeat(3000),
    "a10.txt": "the heron waits",
    "a2.txt": "2".repeat(40),
    "old/b.txt": "old",
  };
  await me.lab.put(`${DESK}/old/b.txt`, "");
  for (const [i, [name, text]] of Object.entries(files).entries()) {
    await me.lab.put(`${DESK}/${name}`, text, undefined, new Date(Date.UTC(2020 + i, 0)));
  }
  await me.open("files", DESK);
  await me.lists("old", "a2.txt", "a10.txt", "b.txt");
  const order = me.find("combobox", "Order");
  await order.selectOption("Largest first");
  await me.lists("old", "b.txt", "a2.txt", "a10.txt");
  await order.selectOption("Oldest first");
  await me.page.reload();
  await me.lists("old", "b.txt", "a10.txt", "a2.txt");
  // Next follows the order too, also where a file is opened by its address.
  await me.open("files", `${DESK}/b.txt`);
  await me.page.reload();
  await me.follow("Next");
  await me.sees("the heron waits");
  await me.follow("desk");
}

export async function selecting(me: Person): Promise<void> {
  const { lab } = me;
  await me.find("checkbox", "Select b.txt").check();
  if (me.size === "desktop") await me.find("checkbox", "Select a2.txt").click({ modifiers: ["Shift"] });
  else for (const name of ["a10.txt", "a2.txt"]) await me.find("checkbox", `Select ${name}`).tap();
  await me.sees("3 selected");
  await me.check("selection");
  await me.press("Copy");
  await me.press("old");
  await me.sees("There are no folders in here");
  await me.press("Go up");
  await me.find("button", "old").waitFor();
  await me.check("choose-folder");
  await me.press("old");
  await me.press("Copy here");
  await me.press("Keep both");
  await me.sees("Copied 3 items");
  const inOld = (...names: string[]) => Promise.all(names.map((name) => lab.read(`${DESK}/old/${name}`)));
  assert.deepEqual(await inOld("b.txt", "b (2).txt", "a10.txt"), [
    "old",
    "x".repeat(3000),
    "the heron waits",
  ]);

  // It has the size of the other a2.txt, so only the contents differ.
  await lab.put(`${DESK}/old/a2.txt`, "3".repeat(40));
  await me.find("checkbox", "Select a10.txt").check();
  await me.press("Copy");
  await me.press("old");
  await me.press("Copy here");
  await me.sees("1 identical file was already there");

  await me.find("checkbox", "Select all").check();
  await me.find("checkbox", "Select old").uncheck();
  await me.find("checkbox", "Select a10.txt").uncheck();
  await me.press("Move");
  await me.press("old");
  await me.press("Move here");
  await me.press("Replace");
  await me.sees("Replace a2.txt?");
  await me.press("Skip");
  await me.sees("Moved 1 item, skipped 1");
  await me.lists("old", "a10.txt", "a2.txt");
  assert.deepEqual(await inOld("b.txt"), ["x".repeat(3000)]);

  await me.follow("old");
  for (const name of ["b (2).txt", "a10.txt"]) await me.find("checkbox", `Select ${name}`).check();
  await me.press("Delete");
  await me.page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await me.lists("a2.txt", "b.txt");
  await me.follow("desk");
}

export async function zipping(me: Person): Promise<void> {
  async function namesIn(start: () => Promise<void>): Promise<string[]> {
    const [download] = await Promise.all([me.page.waitForEvent("download"), start()]);
    assert.equal(download.suggestedFilename(), "desk.zip");
    await me.lab.put("/data/got.zip", await Deno.readFile(await download.path()));
    const paths = ["a2.txt", "a10.txt", "old/b.txt"];
    const texts = await Promise.all(paths.map((path) => me.lab.read(`/x/zip/data/got.zip/desk/${path}`)));
    return paths.filter((_, i) => texts[i]);
  }
  await me.reveal("Download");
  assert.deepEqual(await namesIn(() => me.find("link", "Download").click()), [
    "a2.txt",
    "a10.txt",
    "old/b.txt",
  ]);
  for (const name of ["old", "a2.txt"]) await me.find("checkbox", `Select ${name}`).check();
  assert.deepEqual(await namesIn(() => me.press("Download")), ["a2.txt", "old/b.txt"]);
  await me.press("Clear the selection");
}

export async function skippingUploads(me: Person): Promise<void> {
  const [chooser] = await Promise.all([me.page.waitForEvent("filechooser"), me.press("Upload")]);
  const names = ["a2.txt", "new.txt", "a10.txt"];
  await chooser.setFiles(names.map((name) => ({ name, buffer: Buffer.from("new"), mimeType: "text/plain" })));
  await me.sees("Replace a2.txt?");
  await me.sees(`already in ${DESK}.`);
  await me.sees("40 B", me.page.getByRole("dialog"));
  await me.check("clash");
  await me.find("checkbox", "Do the same for the others").check();
  await me.press("Skip");
  await me.sees("Uploaded 1 file, skipped 2");
  assert.deepEqual(
    await Promise.all(names.map((name) => me.lab.read(`${DESK}/${name}`))),
    ["2".repeat(40), "new", "the heron waits"],
  );
  await me.page.locator("input[multiple]").setInputFiles({
    name: "new.txt",
    buffer: Buffer.from("new"),
    mimeType: "text/plain",
  });
  await me.sees("Uploaded 0 files. 1 identical file was already there");
}

export async function longNames(me: Person): Promise<void> {
  const name = `${"Receipt of the supermarket at the corner, ".repeat(4)}0017.pdf`;
  await me.lab.put(`${DESK}/${name}`, "");
  const link = me.find("link", name);
  const [whole, end] = await Promise.all([link, link.getByText("0017.pdf")].map((one) => one.boundingBox()));
  assert.ok(end!.x + end!.width <= whole!.x + whole!.width + 1, "The end of the name is cut off");
  assert.equal(await me.page.getByRole("searchbox").count(), me.size === "phone" ? 1 : 2);
  await me.check("long-name");
}

export async function sharing(me: Person): Promise<void> {
  const { page } = me;
  await me.follow("a10.txt");
  await me.press("Share");
  await me.find("combobox", "Valid for").selectOption("An hour");
  await me.press("Create link");
  const url = await page.getByText(/^http.*\/link\//).innerText();
  // As over plain HTTP.
  await page.evaluate(() => Object.defineProperty(navigator, "clipboard", { value: undefined }));
  await me.press("Copy");
  await me.sees(/^Copied$/);
  await me.check("link");
  await me.press("Close");
  assert.equal(await (await fetch(`${url}a10.txt`)).text(), "the heron waits");
  const { links: [{ expires }] } = await page.evaluate(async () =>
    await (await fetch("api/v1/links")).json()
  );
  assert.equal(Math.round((Date.parse(expires) - Date.now()) / 3_600_000), 1);
  await me.goTo("Links");
  await me.find("link", `${DESK}/a10.txt`).waitFor();
  await me.check("links");
  await me.find("button", /^Revoke link/).click();
  await me.sees("No links");
  const refused = await fetch(`${url}a10.txt`);
  assert.doesNotMatch(await refused.text(), /heron/);
  assert.ok(!refused.ok);
}

export async function searchingContents(me: Person): Promise<void> {
  const { page } = me;
  await me.lab.put(`${DESK}/old/birds.txt`, "A grey <b>heron</b> stands in the reeds, and does not move.");
  await me.open("files", DESK);
  await me.find("searchbox", "Search this folder").fill("heron");
  await me.sees("No name matches");
  await me.find("checkbox", "In contents").check();
  await me.sees("<b>heron</b> stands");
  await me.sees(/^2 items$/);
  assert.deepEqual(await page.locator("mark").allInnerTexts(), ["heron", "heron"]);
  await me.check("contents");
  await me.follow("old/birds.txt");
  await page.goBack();
  await me.find("link", "old/birds.txt").and(page.locator(":focus")).waitFor();
  assert.equal(await me.find("searchbox", "Search this folder").inputValue(), "heron");
}
