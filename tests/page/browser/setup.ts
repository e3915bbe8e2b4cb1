/** The steps of setup_slow_test.ts. The laptop's browser has the size of a phone. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { cpSync, readdirSync, renameSync } from "node:fs";
import { slowness, until } from "../../support/slowness.ts";
import type { Lab, Machine, SetupLab } from "../lab.ts";
import { Person } from "./person.ts";
import { launch } from "./visit.ts";

const WAIT_MS = 60_000;
const PHOTOS = 300;
const PICTURE = Deno.readFileSync(new URL("../../../faces/page/app/icon.png", import.meta.url));

interface Story {
  readonly lab: SetupLab;
  readonly desk: Person;
  readonly phone: Person;
  /** The files that every copy should have. No node knows this folder. */
  readonly expected: string;
  readonly onDesktop: string;
  readonly onLaptop: string;
  readonly vault: string;
  paperKey: string;
}

const STEPS = [
  addFolder,
  backUp,
  createAndJoinMesh,
  shareAndAccept,
  syncBack,
  uploadThroughOutage,
  deleteFolder,
  restoreFolder,
  addMoreFolders,
  acceptReadOnlyOverOwnFile,
  checkAndRemoveBackup,
  anotherSignIn,
];

export async function setUpAndUse(t: Deno.TestContext, lab: SetupLab): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const errors: Error[] = [];
  async function signIn(machine: Machine, size: "desktop" | "phone"): Promise<Person> {
    const context = await launch(stack, machine.chromium, size);
    const [page] = context.pages();
    page.on("pageerror", (error) => errors.push(error));
    await page.goto(await machine.signInUrl());
    // This person has no way to run a command.
    return new Person(page, { url: machine.url } as Lab, size);
  }
  const story: Story = {
    lab,
    desk: await signIn(lab.desktop, "desktop"),
    phone: await signIn(lab.laptop, "phone"),
    expected: `${lab.desktop.folder}/.expected`,
    onDesktop: `${lab.desktop.folder}/Pictures`,
    onLaptop: `${lab.laptop.folder}/Ada's pictures`,
    vault: `${lab.desktop.folder}/usb/backup`,
    paperKey: "",
  };
  for (const step of STEPS) {
    for (const { page } of [story.desk, story.phone]) page.setDefaultTimeout(WAIT_MS * slowness());
    if (await t.step(step.name, () => step(story))) continue;
    for (const { page } of [story.desk, story.phone]) {
      console.log((await page.locator("body").innerText()).slice(0, 1500));
    }
    break;
  }
  assert.deepEqual(errors, []);
}

async function addFolder({ lab, desk, expected, onDesktop }: Story): Promise<void> {
  Deno.mkdirSync(`${expected}/Zürich 2026`, { recursive: true });
  Deno.mkdirSync(`${lab.desktop.folder}/usb`);
  Deno.writeTextFileSync(`${expected}/notes.txt`, "Print the best ones\n");
  for (let i = 0; i < 12; i++) Deno.writeFileSync(`${expected}/Zürich 2026/${i}.raw`, randomBytes(200_000));
  cpSync(expected, onDesktop, { recursive: true });

  await desk.goTo("Set up");
  await desk.check("setup");
  await desk.follow(/^Add a folder/);
  await desk.find("textbox", "Folder").fill("Pictures");
  await desk.press("Add folder");
  await desk.sees("Folder: Write the whole path");
  await desk.find("textbox", "Folder").fill(lab.desktop.folder);
  await desk.press("Browse: Folder");
  await desk.find("button", "usb").waitFor();
  await desk.check("setup-picker");
  await desk.press("Pictures");
  await choose(desk);
  await desk.press("Add folder");
  await isDone(desk, `${onDesktop} is in sync with /vol/Pictures: 13 files`);
  assert.equal(diff(expected, onDesktop), "");
}

async function backUp(story: Story): Promise<void> {
  const { lab, desk, vault, expected } = story;
  await desk.follow("Go to Overview");
  await desk.sees("not backed up");
  await desk.check("setup-warning");
  await desk.follow("Set up a backup: Pictures");
  await desk.find("radio", "In an S3 bucket").check();
  await desk.check("setup-bucket");
  await desk.find("radio", "On a disk").check();
  await desk.find("textbox", "Backup location").fill(`${lab.desktop.folder}/unplugged/backup`);
  await desk.press("Start backup");
  await desk.sees("check its name, or mount its disk");
  await desk.check("setup-failure");
  await desk.press("Back to the form");
  await desk.find("textbox", "Backup location").fill(vault);
  await desk.press("Start backup");
  const key = await shownKey(desk);
  await desk.check("setup-key");

  await desk.page.goto("about:blank");
  assert.deepEqual([...Deno.readDirSync(vault)], [], "nothing is sealed for a key that may be lost");
  await desk.page.goto(lab.desktop.url);
  await desk.follow("Set up a backup: Pictures");
  assert.equal(await shownKey(desk), key);
  await desk.page.emulateMedia({ media: "print" });
  assert.match(
    await desk.page.locator("body").innerText(),
    new RegExp(`^Lux9 paper key.*${key}.*vault restore.* --to ~/restored`, "s"),
  );
  await desk.page.emulateMedia({ media: null });
  await confirmKey(desk, key);
  await isDone(desk, `Pictures in ${vault} is up to date`);
  await desk.check("setup-done");
  story.paperKey = key;
  assert.equal(diff(expected, await lab.readVault(vault, key)), "");
}

async function createAndJoinMesh({ desk, phone }: Story): Promise<void> {
  await desk.goTo("Mesh");
  await desk.follow("Create a mesh");
  await desk.find("textbox", "Name of this machine").fill("desktop");
  await desk.press("Create mesh");
  await confirmKey(desk, await shownKey(desk));
  await desk.follow("Invite other machines");
  await desk.press("Invite a node");
  await desk.press("Create invitation");
  const invitation = await desk.page.getByText(/^lux9 join/).innerText();
  await desk.press("Close");

  await phone.goTo("Mesh");
  await phone.check("setup-no-mesh");
  await phone.follow("Join a mesh");
  await phone.find("textbox", "Invitation").fill(invitation.replace(/.{40}/g, "$&\n"));
  await phone.find("textbox", "Name of this machine").fill("laptop");
  await phone.check("setup-join");
  await phone.press("Join mesh");
  await isDone(phone, "Joined the mesh home as laptop");
  await desk.sees("Online", desk.find("region", "laptop"));
}

async function shareAndAccept({ lab, desk, phone, expected, onDesktop, onLaptop }: Story): Promise<void> {
  await desk.follow("Share a folder");
  await desk.find("textbox", "Folder to share").fill(onDesktop);
  await desk.find("radio", "Only some nodes").check();
  await desk.press("Share folder");
  await desk.sees("Choose at least one node");
  await desk.find("checkbox", "laptop").check();
  await desk.check("setup-share");
  await desk.press("Share folder");
  await isDone(desk, "The volume Pictures is shared with laptop");
  await desk.press("Dismiss");
  await desk.find("radio", /^All nodes/).check();
  await desk.press("Share folder");
  await desk.sees(/is already shared with .*laptop/);
  await desk.press("Cancel");

  await phone.goTo("Mesh");
  await phone.sees("desktop shares Pictures with this node");
  await phone.check("setup-offer");
  await phone.follow("Accept a shared folder: Pictures");
  await phone.find("textbox", "Keep it in").fill(lab.desktop.folder);
  await phone.press("Accept folder");
  await phone.sees("already has files");
  await phone.check("setup-question");
  await phone.press("Cancel");
  await phone.find("textbox", "Keep it in").fill(lab.laptop.folder);
  await phone.press("Browse: Keep it in");
  await phone.press("New folder");
  await phone.find("textbox", "Name").fill("Ada's pictures");
  await phone.press("Add");
  await choose(phone);
  await phone.check("setup-accept");
  await phone.press("Accept folder");
  await isDone(phone, "is in sync with /vol/Pictures: 13 files");
  assert.equal(diff(expected, onLaptop), "");
}

async function syncBack(story: Story): Promise<void> {
  for (const folder of [story.expected, story.onLaptop]) {
    Deno.writeTextFileSync(`${folder}/notes.txt`, "Printed\n");
  }
  await checkAllCopies(story);
}

async function uploadThroughOutage(story: Story): Promise<void> {
  const { phone, expected } = story;
  const { page } = phone;
  Deno.mkdirSync(`${expected}/Holiday`);
  for (let i = 0; i < PHOTOS; i++) {
    // Viewers ignore bytes after a PNG's end. Some photos are large enough to go in parts.
    const rest = randomBytes(i % 50 === 0 ? 3_000_000 : 20_000);
    Deno.writeFileSync(`${expected}/Holiday/IMG_${1000 + i}.png`, Buffer.concat([PICTURE, rest]));
  }
  await phone.follow("Files", /^(Ada's p|P)ictures/);
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), phone.press("Upload folder")]);
  let sent = 0;
  const underWay = page.waitForRequest((request) => request.method() !== "GET" && ++sent > PHOTOS / 3);
  await chooser.setFiles(`${expected}/Holiday`);
  await underWay;
  await page.context().setOffline(true);
  await phone.sees("waiting for the connection");
  assert.notEqual(diff(expected, story.onLaptop), "");
  await page.context().setOffline(false);
  await phone.sees(new RegExp(`^Uploaded ${PHOTOS} files$`));
  await checkAllCopies(story);
}

async function deleteFolder(story: Story): Promise<void> {
  const { desk, phone, expected } = story;
  renameSync(`${expected}/Holiday`, `${expected}-Holiday`);
  await phone.find("checkbox", "Select Holiday").check();
  await phone.press("Delete");
  await phone.page.getByRole("dialog").getByRole("button", { name: "Delete" }).tap();
  await phone.sees(/the files are still on the disk/);
  await phone.press("Dismiss");
  // Each synced folder holds back so large a deletion.
  await phone.follow("Overview");
  for (const me of [phone, desk]) {
    // On a busy machine the deletion reaches the desktop in parts, and the first may be too small to be held.
    await me.sees(new RegExp(`holds the deletion of ${me === phone ? PHOTOS : "\\d+"} files`));
    await me.find("button", /^Decide/).click();
    await me.press("Delete them");
  }
  await checkAllCopies(story);
}

async function restoreFolder(story: Story): Promise<void> {
  const { phone, expected } = story;
  renameSync(`${expected}-Holiday`, `${expected}/Holiday`);
  await phone.follow("History", "Deleted files");
  await phone.sees(`${PHOTOS} files`);
  await phone.press("Restore Holiday");
  await phone.press("Restore");
  await phone.sees("Restored Holiday");
  await checkAllCopies(story);
}

async function openForm(me: Person, title: string): Promise<void> {
  await me.goTo("Set up");
  await me.follow(new RegExp(`^${title}`));
}

async function addFolderAt(me: Person, folder: string): Promise<void> {
  await openForm(me, "Add a folder");
  await me.find("textbox", "Folder").fill(folder);
  await me.press("Add folder");
}

async function addMoreFolders({ lab, desk, phone }: Story): Promise<void> {
  const { folder: top } = lab.desktop;
  Deno.mkdirSync(`${top}/broken/Фото`, { recursive: true });
  Deno.writeTextFileSync(`${top}/broken/Фото/.lux9ignore`, "too long\n".repeat(200_000));
  await addFolderAt(desk, `${top}/broken/Фото`);
  await desk.sees("Фото was not added");
  for (const [path, volume] of [["Фото", "Foto"], ["Документы", "Dokumenty"], ["other/Фото", "Foto-2"]]) {
    Deno.mkdirSync(`${top}/${path}`, { recursive: true });
    Deno.writeTextFileSync(`${top}/${path}/list.txt`, "tea\n");
    await addFolderAt(desk, `${top}/${path}`);
    await isDone(desk, `is in sync with /vol/${volume}: 1 file`);
  }
  async function removeOther(): Promise<void> {
    await openForm(desk, "Remove a folder");
    await desk.find("combobox", "Folder").selectOption(`${top}/other/Фото`);
    await desk.check("setup-remove");
    await desk.press("Remove folder");
    await desk.press("Yes");
    await isDone(desk, "is not synced any more");
  }
  await removeOther();
  assert.equal(Deno.readTextFileSync(`${top}/other/Фото/list.txt`), "tea\n");
  await desk.follow("Go to Overview");
  await desk.sees(`${top}/Документы`);
  assert.doesNotMatch(await desk.find("region", "Folders").innerText(), /(broken|other)\/Фото/);

  await addFolderAt(desk, `${top}/other/Фото`);
  await desk.sees(/The volume Foto-2 has no folder now/);
  await desk.press("Yes");
  await isDone(desk, "is in sync with /vol/Foto-2: 1 file");
  async function deleteVolume(): Promise<void> {
    await openForm(desk, "Delete a volume");
    await desk.find("textbox", "Name of the volume").fill("Foto-2");
    await desk.press("Delete volume");
  }
  await deleteVolume();
  await desk.sees(/use "Remove a folder" first/);
  await removeOther();
  await deleteVolume();
  await desk.press("Yes");
  await isDone(desk, "Deleted the volume Foto-2");
  assert.equal(Deno.readTextFileSync(`${top}/other/Фото/list.txt`), "tea\n");

  Deno.mkdirSync(`${lab.laptop.folder}/Фото`);
  await addFolderAt(phone, `${lab.laptop.folder}/Фото`);
  await isDone(phone, "is in sync with /vol/Foto: 0 files");
}

/** The laptop has a volume of the same name too. */
async function acceptReadOnlyOverOwnFile({ lab, desk, phone }: Story): Promise<void> {
  await openForm(desk, "Share a folder");
  await desk.find("textbox", "Folder to share").fill(`${lab.desktop.folder}/Фото`);
  await desk.find("checkbox", /^Read-only/).check();
  await desk.press("Share folder");
  await isDone(desk, "The volume Foto is shared");

  const folder = `${lab.laptop.folder}/Lists`;
  Deno.mkdirSync(folder);
  Deno.writeTextFileSync(`${folder}/list.txt`, "milk\n");
  await phone.goTo("Mesh");
  await phone.follow("Accept a shared folder: Foto");
  await phone.find("textbox", "Keep it in").fill(folder);
  await phone.press("Accept folder");
  await phone.sees(/your file is renamed/);
  await phone.press("Yes");
  await phone.sees("Done, with warnings");
  const renamed = [...Deno.readDirSync(folder)].find(({ name }) => name.includes("conflict"))!.name;
  await phone.sees(renamed);
  assert.equal(Deno.readTextFileSync(`${folder}/${renamed}`), "milk\n");
  await phone.follow("Conflicts");
  await phone.sees(new RegExp(`your own versions stay beside the shared files.*${renamed}`));
}

async function checkAndRemoveBackup(
  { desk, lab, vault, paperKey, expected, onDesktop }: Story,
): Promise<void> {
  async function check(repairs: boolean): Promise<void> {
    await openForm(desk, "Check a backup");
    await desk.find("textbox", "Paper key").fill(paperKey);
    await desk.find("checkbox", /^Repair it first/).setChecked(repairs);
    await desk.press("Check backup");
  }
  await check(false);
  await isDone(desk, "can be restored");
  const files = readdirSync(vault, { recursive: true }).map((path) => `${vault}/${path}`);
  Deno.removeSync(files.reduce((a, b) => Deno.statSync(a).size > Deno.statSync(b).size ? a : b));
  await check(true);
  await desk.sees(/can be restored/);

  await openForm(desk, "Remove a folder");
  await desk.find("combobox", "Folder").selectOption(onDesktop);
  await desk.press("Remove folder");
  await desk.press("Yes");
  await desk.sees(/Its backup keeps what it has/);
  await openForm(desk, "Set up a backup");
  await desk.find("textbox", "Folder to back up").fill(onDesktop);
  await desk.find("textbox", "Backup location").fill(vault);
  await desk.press("Start backup");
  await desk.sees(/use "Add a folder" to go on with that backup/);
  await desk.press("Cancel");

  await openForm(desk, "Remove a backup");
  await desk.press("Remove backup");
  await desk.press("Yes");
  await desk.sees(/The copy there stays/);
  assert.equal(diff(expected, await lab.readVault(vault, paperKey)), "");
}

async function anotherSignIn({ lab, desk }: Story): Promise<void> {
  await desk.page.goto("about:blank");
  await desk.page.goto(`${lab.desktop.url}/#ticket=${await lab.desktop.ownerToken()}`);
  await desk.goTo("Set up");
  await desk.follow(/^Share a folder/);
  await desk.find("textbox", "Folder to share").fill("~/Ada's $notes");
  assert.equal(await desk.find("button", /^(Browse|Share folder)/).count(), 0);
  await desk.press("Show the command");
  await desk.sees(String.raw`lux9 share ~/'Ada'\''s $notes' --sync --home /`);
  await desk.check("setup-command");
}

/** Waits until both folders have the expected files. Once Overview says that they are backed up, the vault must have them. */
async function checkAllCopies(
  { lab, desk, expected, onDesktop, onLaptop, vault, paperKey }: Story,
): Promise<void> {
  for (const folder of [onLaptop, onDesktop]) {
    await until(`${folder} has the expected files`, () => diff(expected, folder) === "", WAIT_MS)
      .finally(() => assert.equal(diff(expected, folder), ""));
  }
  await desk.goTo("Mesh");
  await desk.follow("Overview");
  await desk.sees("All is in sync and backed up");
  assert.equal(diff(expected, await lab.readVault(vault, paperKey)), "");
}

/** Empty if the folders have the same files. */
function diff(one: string, other: string): string {
  const { stdout, stderr } = new Deno.Command("diff", { args: ["-rq", one, other] }).outputSync();
  return [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
}

async function choose(me: Person): Promise<void> {
  await me.press("Choose this folder");
  await me.page.locator("dialog").waitFor({ state: "detached" });
}

async function isDone(me: Person, result: string): Promise<void> {
  await me.sees(/^(Done|Not complete)/, me.page.getByRole("status"));
  const text = await me.page.locator(".setup-job").innerText();
  assert.ok(/^Done/m.test(text) && text.includes(result), text);
  assert.doesNotMatch(text, /lux9 (du|subscribe|vault ls)/);
}

function shownKey(me: Person): Promise<string> {
  return me.page.locator(".key-sheet .copyable code").innerText();
}

async function confirmKey(me: Person, key: string): Promise<void> {
  await me.press("I have saved the key");
  await me.find("textbox", /^Last 6/).fill(key.replaceAll("-", "").slice(-6).toLowerCase());
  await me.press("Continue");
}
