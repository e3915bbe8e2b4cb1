/** A user with a synced and a served folder. Each step starts where the one before ended. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

const PICTURE = Deno.readFileSync(new URL("../../../faces/page/app/icon.png", import.meta.url));
const PHOTOS = ["1.png", "2.png", "3.png", "4.png", "5.png"];
const ALBUM = "/data/Pictures/trip";

export async function ownFolders(me: Person): Promise<void> {
  const scratch = await Deno.makeTempDir({ prefix: "lux9-" });
  try {
    for (const name of ["Pictures", "papers", "trip/raw"]) {
      await Deno.mkdir(`${scratch}/${name}`, { recursive: true });
    }
    for (const name of ["tax.pdf", "a.txt", "b.txt"]) {
      await Deno.writeTextFile(`${scratch}/papers/${name}`, name);
    }
    await me.lab.lux9("folder", "add", `${scratch}/Pictures`, "/data/Pictures");
    await me.lab.lux9("serve", `${scratch}/papers`, "/papers");
    await starting(me);
    await renaming(me);
    await failingUpload(me);
    await replacingLink(me, `${scratch}/papers`);
    await copyingToShared(me);
    await uploadingFolder(me, scratch);
    await viewingPhotos(me);
    await revokingToken(me);
    await sharedAlbum(me);
  } finally {
    await me.lab.stop();
    await Deno.remove(scratch, { recursive: true });
  }
}

async function starting(me: Person): Promise<void> {
  await me.follow("Overview", /^\/.*Pictures$/);
  await me.find("heading", "Pictures").waitFor();
  await me.follow("Files");
  assert.deepEqual(await me.page.locator(".places strong").allInnerTexts(), ["data", "papers", "Pictures"]);
  await me.lab.put("/data/README.txt.conflict-687ad3b3-4bdae1ad", "");
  await me.find("link", "Conflicts 1").waitFor();
  await me.check("places");
  await me.find("searchbox", "Search files").fill("*.pdf");
  await me.page.keyboard.press("Enter");
  await me.find("link", "tax.pdf /papers").waitFor();
  await me.check("search");
  await me.follow("Files", "All files", "data");
}

async function renaming(me: Person): Promise<void> {
  const { page } = me;
  const hasFocus = (name: string) => me.find("link", name).and(page.locator(":focus")).waitFor();
  await me.press("Rename Pictures");
  await me.sees("stops the sync");
  await me.check("rename-synced");
  await me.names("Photos");
  await me.press("Rename Photos");
  await me.names("Pictures");
  await me.follow("Your folders", /^papers/);
  const { y } = (await me.find("link", "a.txt").boundingBox())!;
  assert.ok(y < 0.27 * page.viewportSize()!.height, `The first file is at ${y} px`);
  await me.press("Rename a.txt");
  await me.find("textbox", "Name").pressSequentially("zoo\n");
  await hasFocus("zoo.txt");
  await me.find("button", "Delete b.txt").press("Enter");
  await me.sees("keeps no history");
  await me.press("Delete");
  await hasFocus("tax.pdf");
}

async function failingUpload(me: Person): Promise<void> {
  const { page } = me;
  const choose = (name: string) =>
    page.locator("input[multiple]").setInputFiles({
      name,
      mimeType: "text/plain",
      buffer: Buffer.from(name),
    });
  await page.context().route("**/files/papers/film*", (route) => route.fulfill({ status: 403 }), {
    times: 1,
  });
  await choose("film");
  await me.sees("1 upload failed");
  await choose("other");
  await me.sees("Uploaded 1 file");
  await me.find("checkbox", "Select other").check();
  await me.find("button", "Delete").click({ trial: true });
  await me.check("failed-upload");
  await me.press("Retry");
  await me.lists("film", "other", "tax.pdf", "zoo.txt");
}

async function replacingLink(me: Person, folder: string): Promise<void> {
  await Deno.symlink("tax.pdf", `${folder}/latest`);
  await me.page.locator("input[multiple]").setInputFiles({
    name: "latest",
    mimeType: "text/plain",
    buffer: Buffer.from("new"),
  });
  await me.sees("A symbolic link of this name");
  await me.press("Replace");
  await until("the upload arrives", () => Deno.readTextFileSync(`${folder}/latest`) === "new");
  assert.equal(Deno.readTextFileSync(`${folder}/tax.pdf`), "tax.pdf");
}

async function copyingToShared(me: Person): Promise<void> {
  await me.lab.lux9("mesh", "init", "lab", "--name", "alpha");
  await me.lab.lux9("share", "data");
  await me.find("checkbox", "Select other").check();
  await me.press("Copy");
  await me.press("Go up");
  await me.find("button", "Pictures Shared").waitFor();
  await me.find("button", "papers").waitFor();
  await me.check("picker-shared");
  await me.page.keyboard.press("Escape");
}

async function revokingToken(me: Person): Promise<void> {
  const token = (await me.lab.lux9("token", "create", "--name", "tablet")).trim();
  async function signIn(): Promise<number> {
    const answer = await fetch(`${me.lab.url}/api/v1/session`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
    });
    await answer.body?.cancel();
    return answer.status;
  }
  assert.equal(await signIn(), 200);
  await me.goTo("Devices");
  await me.find("button", "Revoke tablet").first().click();
  await me.sees("can sign in again");
  await me.check("revoke-with-token");
  await me.press("Revoke the token too…");
  await me.sees("The sign-in of tablet");
  await me.press("Revoke");
  await me.sees("tablet has no access any more");
  assert.equal(await signIn(), 401);
}

async function uploadingFolder(me: Person, scratch: string): Promise<void> {
  const { page } = me;
  const film = Array.from({ length: 400_000 }, (_, i) => i).join();
  for (const name of PHOTOS) await Deno.writeFile(`${scratch}/trip/${name}`, PICTURE);
  await Deno.writeTextFile(`${scratch}/trip/raw/film`, film);
  await me.open("files", "/data/Pictures");
  await page.context().route("**/uploads/*", async (route) => {
    await me.lab.stop();
    await route.continue();
  }, { times: 1 });
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), me.press("Upload folder")]);
  await chooser.setFiles(`${scratch}/trip`);
  await me.sees("waiting for the connection");
  await me.sees(/Uploading \d of 6 files/);
  await me.reveal("Share");
  await me.check("upload");
  await page.keyboard.press("Escape");
  await me.lab.start();
  await me.sees(/^Uploaded 6 files$/);
  await until(
    "the film is in the synced folder",
    () => Deno.readTextFile(`${scratch}/Pictures/trip/raw/film`).then((text) => text === film, () => false),
    30_000,
  );
}

async function viewingPhotos(me: Person): Promise<void> {
  await me.follow("trip", "2.png");
  const { width, height } = (await me.find("img", "2.png").boundingBox())!;
  const screen = me.page.viewportSize()!;
  assert.ok(width === screen.width && height > 0.8 * screen.height);
  await me.check("full-screen");
  await me.press("Delete");
  await me.page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await me.find("img", "3.png").waitFor();
  await me.sees("2 of 4");
  await me.press("Close the photo");
  await me.lists("raw", "1.png", "3.png", "4.png", "5.png");
}

async function sharedAlbum(me: Person): Promise<void> {
  const { page, lab } = me;
  const fetched: string[] = [];
  page.on("request", (request) => fetched.push(request.url()));
  await page.goto(lab.url + /\/link\/\S+/.exec(await lab.lux9("share-link", ALBUM))![0]);
  await me.find("img", "3.png").evaluate((picture: HTMLImageElement) => picture.decode());
  await me.check("gallery");
  assert.deepEqual(fetched.filter((url) => /\/link\/.*png$/.test(url)), []);
  await me.find("link", "3.png").click();
  await me.find("link", "Next").click();
  await me.find("img", "4.png").evaluate((picture: HTMLImageElement) => picture.decode());
  await me.check("slide");
}
