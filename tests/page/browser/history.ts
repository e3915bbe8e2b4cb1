import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync, mkdtempDisposableSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { flip } from "../../support/flip.ts";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

const TOP = "/vol/Papers";
const PHOTOS = 120;

/** Gets files of a backed-up folder back in each way. Whenever the page says "Restored", the disk must have them. */
export async function gettingBack(me: Person): Promise<void> {
  const { page, lab } = me;
  await using stack = new AsyncDisposableStack();
  const scratch = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const folder = `${scratch}/Papers`;
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${folder}/${name}`, text);
  const read = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
  Deno.mkdirSync(`${folder}/wedding`, { recursive: true });
  for (let i = 0; i < PHOTOS; i++) write(`wedding/p${i}.txt`, `photo ${i}`);
  write("contract.txt", "signed");
  write("thesis.txt", "draft");
  await lab.lux9("vault", "add", folder, `${scratch}/usb`);

  for (const way of ["Undo", "Deleted files"]) {
    await me.open("files", TOP);
    await me.find("checkbox", "Select wedding").check();
    await me.press("Delete");
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await me.sees(/the files are still on the disk/);
    if (way === "Undo") await me.press(way);
    else {
      // The folder holds so large a deletion back. The first round restores while it does.
      await assert.rejects(lab.lux9("folder", "scan", folder));
      await lab.lux9("folder", "confirm", folder);
      await until("the photos have left the disk", () => !existsSync(`${folder}/wedding`));
      await me.follow("History", way);
      await me.sees(`${PHOTOS} files`);
      await me.check("deleted");
      await me.press("Restore wedding");
      await me.press("Restore");
    }
    await me.sees("Restored wedding");
    if (way === "Undo") await page.getByText("still on the disk").waitFor({ state: "detached" });
    assert.equal((await lab.lux9("ls", `${TOP}/wedding`)).trim().split("\n").length, PHOTOS);
    assert.equal([...Deno.readDirSync(`${folder}/wedding`)].length, PHOTOS);
  }

  Deno.removeSync(`${folder}/contract.txt`);
  write("thesis.txt", "finished");
  write("new.txt", "new");
  await me.follow("Changes");
  await me.sees("Deleted contract.txt");
  await me.check("changes");
  await me.follow("Backups");
  const oldest = page.locator(".past-title a").last();
  await oldest.waitFor();
  await me.check("backups");
  await oldest.click();
  assert.deepEqual(await download(me, "Download thesis.txt"), ["thesis.txt", "draft"]);
  await me.check("restore-point");
  await me.press("Restore Papers");
  await me.sees("Brings back 1 item. Keeps 1 newer version.");
  await me.find("radio", /^Exactly/).check();
  await me.sees("Replaces 1 item. Deletes 1 item.");
  await me.check("restore-preview");
  await me.find("radio", /^Keep newer/).check();
  await me.press("Restore");
  await me.sees("Restored Papers");
  assert.deepEqual(["contract.txt", "thesis.txt", "new.txt"].map(read), ["signed", "finished", "new"]);

  await me.open("time", `${TOP}/thesis.txt`);
  assert.deepEqual(await download(me, "Download version 1"), ["thesis.txt", "draft"]);
  await me.check("versions");
  await me.press("Restore version 1");
  await me.press("Put a copy elsewhere…");
  await me.press("Copy here");
  await me.press("Restore");
  await me.sees(/^Restored .*thesis/);
  assert.deepEqual(["thesis.txt", "thesis (2).txt"].map(read), ["finished", "draft"]);
  await lab.lux9("folder", "pause", folder);
  await lab.lux9("vault", "rm", "Papers", `${scratch}/usb`);
}

/** A download from a backup meets a bad bit, and the overview says so without any command. */
export async function findingDamage(me: Person): Promise<void> {
  const { page, lab } = me;
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const folder = `${scratch.path}/Scans`;
  const usb = `${scratch.path}/usb`;
  Deno.mkdirSync(folder);
  Deno.writeFileSync(`${folder}/scan.tif`, randomBytes(2_000_000));
  await lab.lux9("vault", "add", folder, usb);
  const incident = async () => JSON.parse(await lab.lux9("vault", "ls", "--json"))[0].incident;
  const packs = readdirSync(usb, { recursive: true }).map((name) => `${usb}/${name}`);
  flip(packs.find((path) => Deno.statSync(path).size > 1e6)!, 500_000);
  await me.open("time", "/vol/Scans/scan.tif");
  await me.follow("Backups");
  const link = page.getByRole("link", { name: /^Download the backup/ }).first();
  await link.waitFor();
  assert.equal(await incident(), undefined);
  await link.click();
  await me.sees("scan.tif was not downloaded. The vault lacks its contents, or has them damaged");
  assert.match((await incident()).text, /1 object is changed/);
  await page.goto(lab.url);
  await me.sees(/1 object is changed/);
  await lab.lux9("folder", "pause", folder);
  await lab.lux9("vault", "rm", "Scans", usb);
}

export async function droppingAVersion(me: Person): Promise<void> {
  const path = "/data/report.docx";
  const other = `${path}.conflict-0123abcd-0123abcd`;
  await me.lab.put(path, "\0mine");
  await me.lab.put(other, "\0theirs");
  await me.open("conflicts", other);
  assert.deepEqual(await download(me, "Download the other version"), ["report (other).docx", "\0theirs"]);
  await me.check("office-conflict");
  await me.press("Keep current");
  await me.sees("No conflicts");
  await me.open("time", path);
  assert.deepEqual(await download(me, "Download version dropped in a conflict"), ["report.docx", "\0theirs"]);
}

export async function mergingEdits(me: Person): Promise<void> {
  const path = "/data/list.txt";
  await me.lab.put(path, "one\r\ntwo\r\nthree\r\n");
  await me.open("files", path);
  await me.press("Edit");
  await me.find("textbox", "Text").fill("mine\ntwo\nthree\n");
  await me.lab.put(path, "one\r\ntwo\r\ntheirs\r\n");
  await me.press("Save");
  await me.sees("Saved, and merged");
  assert.equal(await me.lab.read(path), "mine\r\ntwo\r\ntheirs\r\n");
}

/** Returns the saved file's name and text. */
async function download(me: Person, link: string): Promise<string[]> {
  const [saved] = await Promise.all([me.page.waitForEvent("download"), me.find("link", link).click()]);
  return [saved.suggestedFilename(), await Deno.readTextFile(await saved.path())];
}
