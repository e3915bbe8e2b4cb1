/** A message about a synced folder agrees with its disk. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { existsSync, mkdtempDisposableSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { flip } from "../../../support/flip.ts";
import { until } from "../../../support/slowness.ts";
import type { Person } from "../person.ts";

export const STEPS = [
  changingAStoppedFolder,
  deletingManyFiles,
  undoingDeletions,
  goingBackBeforeAChange,
  readingADamagedBackup,
];

/** A folder with files `0.txt`, `1.txt`, …, which is synced with `path` until it is disposed of. */
async function syncedFolder(me: Person, path: string, files: number, ...options: string[]) {
  const scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  for (let i = 0; i < files; i++) Deno.writeTextFileSync(`${scratch.path}/${i}.txt`, "old");
  await me.lab.lux9("folder", "add", scratch.path, path, ...options);
  await me.lab.lux9("folder", "scan", scratch.path);
  return {
    folder: scratch.path,
    async [Symbol.asyncDispose]() {
      await me.lab.lux9("folder", "rm", scratch.path);
      scratch.remove();
    },
  };
}

async function remove(me: Person, name: string): Promise<void> {
  await me.press(`Delete ${name}`);
  await me.press("Delete");
  await me.find("link", name).waitFor({ state: "detached" });
}

async function changingAStoppedFolder(me: Person): Promise<void> {
  const { page, lab } = me;
  for (const [way, cause] of [["paused", "is paused"], ["send-only", "only sends"]]) {
    const path = `/data/${way}`;
    await using synced = await syncedFolder(me, path, 2, ...way === "paused" ? [] : ["--send-only"]);
    const { folder } = synced;
    const says = (done: string) => me.sees(`${done} here, but not on the disk: ${folder} ${cause}`);
    if (way === "paused") await lab.lux9("folder", "pause", folder);
    await me.open("files", path);
    await remove(me, "1.txt");
    await says("Deleted 1 item");
    await me.check(`deleted-${way}`, { keepsMessages: true });
    await me.press("Undo");
    await me.sees("Restored 1.txt");
    assert.equal(await lab.read(`${path}/1.txt`), "old");

    await page.locator("input[multiple]").setInputFiles({
      name: "new",
      mimeType: "",
      buffer: Buffer.from(""),
    });
    await says("Uploaded 1 file");
    await me.dismissMessages();
    await me.follow("0.txt");
    await me.press("Edit");
    await me.find("textbox", "Text").fill("new");
    await me.press("Save");
    await says("Saved");
    assert.deepEqual(readdirSync(folder).map((name) => Deno.readTextFileSync(`${folder}/${name}`)), [
      "old",
      "old",
    ]);

    await me.dismissMessages();
    await me.follow("History");
    await me.press("Restore version 1");
    await me.sees(way === "paused" ? "Resume it in Overview" : "Put a copy elsewhere, outside");
    await me.press("Cancel");
  }
}

/** The folder passes the first deletions on, and only then holds back the others. */
async function deletingManyFiles(me: Person): Promise<void> {
  const { page } = me;
  await using synced = await syncedFolder(me, "/data/many", 20);
  const { folder } = synced;
  await me.open("files", "/data/many");
  await page.context().route("**/files/data/many/5.txt?*", async (route) => {
    await until("the first files have left the disk", () => !existsSync(`${folder}/4.txt`));
    await route.continue();
  }, { times: 1 });
  await me.find("checkbox", "Select all").check();
  await me.press("Delete");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  const message = await page.getByText(/still on the disk/).innerText();
  const left = readdirSync(folder).length;
  assert.ok(
    left <= 15 && message.includes(`Deleted 20 items here, but ${left} of the files are still`),
    message,
  );
  await me.press("Undo");
  await me.sees("Restored 20 items");
  assert.equal(readdirSync(folder).length, 20);
}

async function undoingDeletions(me: Person): Promise<void> {
  const { page, lab } = me;
  for (const name of ["a", "b"]) await lab.put(`/data/undo/${name}`, "old");
  await me.open("files", "/data/undo");
  for (const name of ["a", "b"]) await remove(me, name);
  const undos = me.find("button", "Undo");
  await undos.nth(1).waitFor();
  await lab.put("/data/undo/b", "new");
  await undos.first().click();
  await me.sees("Restored a");
  await page.locator(".undoable").getByRole("button", { name: "Undo" }).click();
  await me.sees("b is not back: a newer file has the same name");
  assert.deepEqual([await lab.read("/data/undo/a"), await lab.read("/data/undo/b")], ["old", "new"]);
}

async function goingBackBeforeAChange(me: Person): Promise<void> {
  const { page, lab } = me;
  for (const name of ["a", "c"]) await lab.put(`/data/order/${name}`, "old");
  for (const [from, to] of [["a", "first"], ["c", "last"]]) {
    await lab.lux9("mv", `/data/order/${from}`, `/data/order/${to}`);
  }
  for (const name of ["first", "between", "last"]) {
    await lab.put(`/data/order/${name}`, "new");
    // This waits for the index, so that each change has a record of its own.
    await lab.lux9("history", `/data/order/${name}`);
  }
  await me.open("time", "/data/order");
  await me.sees("Added between");
  await page.getByRole("link", { name: "Folder before this change" }).first().click();
  await me.press("Restore order");
  await me.find("radio", /^Exactly/).check();
  await me.sees(/^Replaces 1 item\.$/);
  await me.press("Restore");
  await me.sees("Restored order");
  const texts = await Promise.all(
    ["first", "between", "last"].map((name) => lab.read(`/data/order/${name}`)),
  );
  assert.deepEqual(texts, ["new", "new", "old"]);
}

/** Only the vault has the file, so the node cannot repair it. */
async function readingADamagedBackup(me: Person): Promise<void> {
  const { page, lab } = me;
  const cause = "The vault lacks its contents, or has them damaged";
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const folder = `${scratch.path}/Scans`;
  const usb = `${scratch.path}/usb`;
  Deno.mkdirSync(folder);
  Deno.writeFileSync(`${folder}/scan.tif`, randomBytes(2_000_000));
  await lab.lux9("vault", "add", folder, usb);
  Deno.removeSync(`${folder}/scan.tif`);
  await lab.lux9("folder", "scan", folder);
  for (const line of ["volume retention Scans size=0", "volume gc Scans"]) await lab.put("/ctl", line);
  const packs = readdirSync(usb, { recursive: true }).map((name) => `${usb}/${name}`);
  flip(packs.find((path) => Deno.statSync(path).size > 1e6)!, 500_000);

  await me.open("time", "/vol/Scans");
  await me.follow("Backups");
  await page.locator(".past-title a").last().click();
  await page.getByText("Preview", { exact: true }).click();
  await me.sees(cause, page.getByRole("alert"));
  await me.press("Restore scan.tif");
  await me.press("Restore");
  await me.press("Details");
  await me.sees(cause, page.getByRole("dialog"));
  await me.press("Close");
  await me.dismissMessages();
  await lab.lux9("folder", "pause", folder);
  await lab.lux9("vault", "rm", "Scans", usb);
}
