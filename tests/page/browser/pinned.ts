/** A pinned folder without its node. Each step starts where the one before ended. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

const TRIP = "/data/trip";
/** A new profile of Chromium grants no site persistent storage. */
const EVICTION = /This browser may delete offline edits/;
const SYNC_MS = 30_000;
const plan = (first: string, last: string) => `# Plan\n\n- ${first}\n- Alfama\n- Belém\n- ${last}\n`;
const FILES = {
  "merge.md": plan("Fly", "Home"),
  "clash.md": plan("Fly", "Home"),
  "data.json": '{\n"a": 1,\n"b": 2,\n"c": 3\n}\n',
  "gone.txt": "removed there",
  "rename.txt": "renamed here",
  "costs.csv": "item,euro\ntrain,80\nroom,120\n",
  "drafts/one.txt": "one",
  "drafts/two.txt": "two",
};

export async function pinning(me: Person): Promise<void> {
  const { page, lab } = me;
  for (const [name, text] of Object.entries(FILES)) await lab.put(`${TRIP}/${name}`, text);
  await lab.put(`${TRIP}/screen.png`, new Uint8Array(await page.screenshot()));
  await me.open("files", TRIP);
  await me.press("Keep offline");
  await me.sees("You can now read and edit this folder offline");
  // The copies follow the node.
  await lab.put(`${TRIP}/late.txt`, "came after the pin");
  await me.goTo("Offline");
  await me.sees(/^10 files/);
  await page.waitForFunction(() => navigator.serviceWorker.controller);
  await lab.stop();
  await page.reload();
  await me.sees("Offline. Edits in offline folders wait");
  await me.follow(TRIP, "late.txt");
  await me.sees("came after the pin");
  await me.reveal("Download");
  const [download] = await Promise.all([page.waitForEvent("download"), me.find("link", "Download").click()]);
  assert.equal(await Deno.readTextFile(await download.path()), "came after the pin");
}

export async function computingOffline(me: Person): Promise<void> {
  await me.follow("trip");
  await me.press("Show thumbnails");
  const longerSide = await me.find("link", "screen.png").locator("img").evaluate((
    picture: HTMLImageElement,
  ) => picture.decode().then(() => Math.max(picture.naturalWidth, picture.naturalHeight)));
  assert.equal(longerSide, 320);
  await me.press("Show a list");
  await me.follow("costs.csv");
  await me.find("cell", "120").waitFor();
  await me.goTo("Compute");
  await me.press("Add csv2json");
  await me.find("checkbox", "types").check();
  await me.press("Add jq");
  await me.page.keyboard.insertText("[{sum: map(.euro) | add");
  await me.sees("syntax error", me.page.getByRole("alert"));
  await me.page.keyboard.insertText("}]");
  await me.find("row", "200").waitFor();
  await me.check("compute-offline");
}

async function edit(me: Person, name: string, ...texts: string[]): Promise<void> {
  await me.open("files", `${TRIP}/${name}`);
  await me.press("Edit");
  for (const text of texts) {
    await me.find("textbox", "Text").fill(text);
    await me.press("Save");
    await me.page.getByText("Unsaved changes").waitFor({ state: "hidden" });
  }
}

export async function editingOffline(me: Person): Promise<void> {
  const { page } = me;
  await edit(me, "clash.md", plan("Walk", "Home"), plan("Train", "Home"));
  await me.sees(EVICTION);
  await edit(me, "data.json", FILES["data.json"].replace("1", "10"));
  await edit(me, "gone.txt", "edited here");
  await edit(me, "merge.md", plan("Train", "Home"));
  await me.press("Close editor");
  await me.sees("Train", page.getByRole("listitem"));
  await me.follow("trip");
  await me.press("Rename rename.txt");
  await me.names("taken.txt");
  await me.press("Delete drafts");
  await me.press("Delete");
  await me.sees("Deleted 1 item");
  await edit(me, "taken.txt", "renamed and edited here");
  await me.follow("trip");
  await me.press("New folder");
  await me.names("tickets");
  await me.follow("tickets");
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), me.press("Upload")]);
  await chooser.setFiles({
    name: "train.bin",
    buffer: Buffer.from([0, 1, 2]),
    mimeType: "application/octet-stream",
  });
  await me.lists("train.bin");
  await me.goTo("Offline");
  await page.reload();
  await me.sees(`Moved to ${TRIP}/taken.txt`);
  await me.sees(EVICTION);
  await me.check("waiting");
  // Signing out would lose them.
  const [asked] = await Promise.all([
    page.waitForEvent("dialog").then(async (asked) => (await asked.dismiss(), asked.message())),
    me.press("Sign out"),
  ]);
  assert.match(asked, /discards the offline edits/);
}

export async function comingBack(me: Person): Promise<void> {
  const { page, lab } = me;
  await page.goto("about:blank");
  await lab.start();
  const theirs = {
    "merge.md": plan("Fly", "Sintra"),
    "clash.md": plan("Drive", "Home"),
    "data.json": FILES["data.json"].replace("3", "30"),
    "drafts/two.txt": "changed there",
    "taken.txt": "new there",
  };
  for (const [name, text] of Object.entries(theirs)) await lab.put(`${TRIP}/${name}`, text);
  await lab.lux9("rm", `${TRIP}/gone.txt`);
  // The session has ended meanwhile. The edits outlast it, and the copies do not.
  await page.context().clearCookies();
  await page.goto(lab.url);
  await me.sees("Sign in to Lux9");
  assert.deepEqual([await rowsIn(me, "copies"), await rowsIn(me, "edits")], [0, 11]);
  await page.goto(await lab.signInUrl());
  await me.sees("offline edits met other changes");
  await me.goTo("Offline");
  await me.sees("It now has both changes");
  await me.check("merged");
  assert.equal(await rowsIn(me, "edits"), 0);

  const expected = {
    ...theirs,
    "merge.md": plan("Train", "Sintra"),
    "gone.txt": "edited here",
    "rename.txt": undefined,
    "taken (2).txt": "renamed and edited here",
    "drafts/one.txt": undefined,
    "tickets/train.bin": "\0\x01\x02",
  };
  for (const [name, text] of Object.entries(expected)) {
    assert.equal(await lab.read(`${TRIP}/${name}`), text, name);
  }
  const { conflicts } = await page.evaluate(async () => await (await fetch("api/v1/conflicts")).json());
  const lost = await Promise.all(
    conflicts.map(async ({ of, path }: Record<string, string>) => [of, await lab.read(path)]),
  );
  assert.deepEqual(lost.sort(), [
    [`${TRIP}/clash.md`, plan("Train", "Home")],
    [`${TRIP}/data.json`, FILES["data.json"].replace("1", "10")],
  ]);
  await me.follow(/^Conflicts/, `${TRIP}/clash.md`);
  await me.press("Keep other");
  await me.sees("Resolved clash.md");
  assert.equal(await lab.read(`${TRIP}/clash.md`), plan("Train", "Home"));
}

/** Away from home, the node's address does not refuse connections: it says nothing. */
export async function silentNode(me: Person): Promise<void> {
  const { page, lab } = me;
  await edit(me, "late.txt");
  lab.signal("SIGSTOP");
  try {
    await page.reload();
    await me.press("Edit");
    await me.find("textbox", "Text").fill("first");
    await me.press("Save");
    await me.sees("Saved on this device");
  } finally {
    lab.signal("SIGCONT");
  }
  const arrives = (text: string) =>
    until(`the node has "${text}"`, async () => await lab.read(`${TRIP}/late.txt`) === text, SYNC_MS);
  await arrives("first");
  // The editor is still open, with a version that only the browser knew.
  await me.find("textbox", "Text").fill("second");
  await me.press("Save");
  await arrives("second");
}

export async function anotherUser(me: Person): Promise<void> {
  const { page, lab } = me;
  const context = page.context();
  const other = await context.newPage();
  async function signInBeside(url: string): Promise<void> {
    await other.goto(url);
    await other.getByRole("button", { name: "Sign out" }).waitFor();
    await other.goto("about:blank");
  }
  await me.find("textbox", "Text").fill("third");
  await context.clearCookies();
  await me.press("Save");
  await me.sees("Your session has ended");
  await signInBeside(await lab.signInUrl());
  await me.press("Save");
  await me.sees(/^Saved$/);

  // An edit that the node refuses waits, whoever is signed in.
  await page.reload();
  await me.goTo("Offline");
  await me.sees(/ files, .* as of /);
  await context.setOffline(true);
  await me.open("files", `${TRIP}/tickets`);
  await me.press("New file");
  await me.names("mine.txt");
  await me.goTo("Offline");
  await lab.lux9("mv", `${TRIP}/tickets`, `${TRIP}/away`);
  await lab.put(`${TRIP}/tickets`, "a file now");
  await context.setOffline(false);
  await page.locator(".trouble").waitFor();
  await signInBeside(`${lab.url}/#ticket=${await lab.newToken(`${TRIP}:read`, "nobody")}`);
  await other.close();
  await me.sees("No offline folders");
  await me.press("Sign out");
  await me.sees("Sign in to Lux9");

  await lab.lux9("rm", `${TRIP}/tickets`);
  await page.goto(await lab.signInUrl());
  await until("the edit arrives", async () => await lab.read(`${TRIP}/tickets/mine.txt`) === "", SYNC_MS);
  await me.goTo("Offline");
  await me.sees(/ files, .* as of /);
  await me.open("files", `${TRIP}/late.txt`);
}

export async function refusedEdit(me: Person): Promise<void> {
  const { page, lab } = me;
  await page.context().setOffline(true);
  await page.reload();
  await me.sees("Offline.");
  await me.follow("trip", "tickets");
  await me.press("New file");
  await me.names("seat.txt");
  await lab.lux9("rm", "-r", `${TRIP}/tickets`);
  await lab.put(`${TRIP}/tickets`, "a file now");
  await me.goTo("Offline");
  await page.context().setOffline(false);
  await page.locator(".trouble").waitFor();
  await me.check("refused");
  await lab.lux9("rm", `${TRIP}/tickets`);
  await me.press("Try again");
  await until("the edit arrives", async () => await lab.read(`${TRIP}/tickets/seat.txt`) === "", SYNC_MS);
  await me.find("region", "Edits that wait for the node").waitFor({ state: "detached" });
  await me.press("Sign out");
  await me.sees("Sign in to Lux9");
  for (const table of ["pins", "copies", "edits", "notices"]) assert.equal(await rowsIn(me, table), 0, table);
}

function rowsIn({ page }: Person, table: string): Promise<number> {
  return page.evaluate(async (table) => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((done) => request.onsuccess = () => done(request.result));
    let count = 0;
    for (const { name } of await indexedDB.databases()) {
      const database = await result(indexedDB.open(name!));
      count += await result(database.transaction(table).objectStore(table).count());
    }
    return count;
  }, table);
}
