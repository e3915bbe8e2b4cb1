/** Compute, conflicts and previews show what there is, or say why not. */
import assert from "node:assert/strict";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Person } from "../person.ts";

export const STEPS = [chartsAndFolders, replacingARecipe, followingAConflict, oddNamesAndTimes];

async function downloadName(me: Person): Promise<string> {
  const [saved] = await Promise.all([me.page.waitForEvent("download"), me.find("link", "Download").click()]);
  assert.equal(await saved.failure(), null);
  return saved.suggestedFilename();
}

async function chartsAndFolders(me: Person): Promise<void> {
  await me.lab.put("/data/calc/sales.csv", "year,sales\n2020,1\n2021,3\n");
  await me.open("compute", "/data/calc/sales.csv");
  await me.press("Add chart");
  await me.find("img", "Output of chart").evaluate((picture: HTMLImageElement) => picture.decode());
  await me.check("chart");
  assert.equal(await downloadName(me), "sales-result.svg");

  await me.lab.put("/data/calc/tree.json", '{"town": {"name": "Oslo"}}');
  await me.open("compute", "/data/calc/tree.json");
  await me.press("Add json");
  await me.sees("A folder with 1 item");
  await me.check("computed-folder");
  assert.equal(await downloadName(me), "tree.json.zip");
  await me.follow("town", "name");
  await me.sees("Oslo");
}

async function replacingARecipe(me: Person): Promise<void> {
  const { page, lab } = me;
  await lab.put("/data/calc/in.json", '{"a": 12345}');
  await me.open("compute", "/data/calc/in.json");
  await me.press("Add jq");
  await page.keyboard.insertText("(.a");
  await me.press("Save as recipe");
  await me.sees("The stage jq fails");
  await me.names("out.json");
  await page.locator(".stage textarea").fill("(.a)");
  await me.press("Save as recipe");
  await me.find("textbox", "Name").fill("out.json");
  await me.press("Save");
  await me.press("Replace");
  await page.getByRole("dialog").first().waitFor({ state: "detached" });
  await me.follow("Open out.json");
  await me.sees("12345");
  await lab.lux9("rm", "/data/calc/in.json");
  await page.reload();
  await me.sees(/An input of .* is missing.*in\.json/, page.getByRole("alert"));
  await me.follow("Recipe");
  await me.sees('from: "in.json"');
}

async function followingAConflict(me: Person): Promise<void> {
  const { lab } = me;
  const path = "/data/clash/arch.tar.gz";
  const other = `${path}.conflict-0123abcd-0123abcd`;
  await lab.put(path, "ours");
  await lab.put(other, "theirs");
  await me.open("conflicts", other);
  await me.sees("ours");
  await lab.put(path, "edited meanwhile");
  await me.sees("edited meanwhile");
  await me.press("Keep both");
  assert.equal(await me.find("textbox", "Name").inputValue(), "arch (other).tar.gz");
  await me.press("Cancel");
  await lab.lux9("conflicts", "resolve", other);
  await me.sees("The conflict of arch.tar.gz is resolved");

  await lab.put("/data/clash/v1/inside", "");
  await lab.put("/data/clash/v1.conflict-0123abcd-0123abcd", "a file");
  await me.open("conflicts", "/data/clash/v1.conflict-0123abcd-0123abcd");
  await me.sees("A folder cannot be compared");
  assert.equal(await me.page.getByRole("alert").count(), 0);
  await me.check("folder-conflict");
  await me.press("Keep both");
  await me.names("v1 as a file");
  await me.sees("No conflicts");
  assert.equal(await lab.read("/data/clash/v1 as a file"), "a file");
}

async function oddNamesAndTimes(me: Person): Promise<void> {
  const { page, lab } = me;
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  await lab.put("/data/odd/page.html", "<header>Top</header><section>Middle</section><footer>End</footer>");
  await me.open("files", "/data/odd/page.html");
  assert.equal(await page.locator(".prose").innerText(), "Top\nMiddle\nEnd");

  await me.follow("odd");
  await me.press("New folder");
  await me.find("textbox", "Name").fill("  ");
  await me.press("Create");
  await me.sees("Write a name");
  await me.press("Cancel");

  Deno.writeTextFileSync(`${scratch.path}/old`, "old");
  Deno.utimeSync(`${scratch.path}/old`, 0, 0);
  await page.locator("input[multiple]").setInputFiles(`${scratch.path}/old`);
  await me.sees("Uploaded 1 file");
  const stat = await page.evaluate(async () => await (await fetch("api/v1/stat?path=/data/odd/old")).json());
  assert.equal(stat.modified, "1970-01-01T00:00:00.000Z");

  await page.goto(`${lab.url}/#/search/?for=+`);
  await me.sees("Write a part of a name in the search field");
}
