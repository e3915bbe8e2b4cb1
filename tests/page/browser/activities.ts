/** The five things that people do on the page. Each step starts where the one before ended. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

const PICTURE = Deno.readFileSync(new URL("../../../faces/page/app/icon.png", import.meta.url));
const SYNC_MS = 30_000;
const trip = (train: string, more = "") =>
  `# Lisbon in May\n\n- ${train}\n- Stay in Alfama\n- Tram 28, early\n${more}`;

export async function files(me: Person): Promise<void> {
  const { page, lab } = me;
  await me.press("New folder");
  await me.names("inbox");
  await me.follow("inbox");
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), me.press("Upload")]);
  const contents = {
    "logo.png": Buffer.from(PICTURE),
    "page.pdf": await page.pdf(),
    "towns.csv": Buffer.from('Name;Stadt\r\nMüller;"Köln; Süd"\r\n', "latin1"),
  };
  await chooser.setFiles(
    Object.entries(contents).map(([name, buffer]) => ({
      name,
      buffer,
      mimeType: "application/octet-stream",
    })),
  );
  await me.sees("3 items");
  if (me.size === "desktop") await dragging(me);
  await me.check("files");

  await me.follow("towns.csv");
  await me.find("cell", "Köln; Süd").waitFor();
  await me.check("csv");
  await me.follow("inbox", "logo.png");
  await me.find("img", "logo.png").evaluate((picture: HTMLImageElement) => picture.decode());
  await me.reveal("Download");
  const [download] = await Promise.all([page.waitForEvent("download"), me.find("link", "Download").click()]);
  assert.deepEqual(await Deno.readFile(await download.path()), PICTURE);
  await me.follow("inbox");
  if (me.size === "desktop") {
    await me.follow("page.pdf");
    await until(
      "the PDF viewer has started",
      () => page.frames().some((frame) => frame.url().startsWith("chrome-extension:")),
      SYNC_MS,
    );
    await me.follow("inbox");
  }

  await me.press("Rename towns.csv");
  await me.names("cities.csv");
  await me.press("Delete cities.csv");
  await me.press("Delete");
  await me.find("link", "cities.csv").waitFor({ state: "detached" });
  await lab.put("/data/inbox/from elsewhere", "");
  await me.sees("from elsewhere");

  await me.follow("data");
  await me.find("searchbox", "Search this folder").fill("9P");
  await me.find("link", "notes/9p.md").press("Enter");
  await me.find("heading", "9P in a page").waitFor();
  await me.check("markdown");
}

/** Drops a real folder and a file whose name is taken. */
async function dragging(me: Person): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-" });
  try {
    await Deno.mkdir(`${folder}/album`);
    const paths = [`${folder}/album`, `${folder}/towns.csv`];
    for (const path of [`${paths[0]}/one.txt`, paths[1]]) await Deno.writeTextFile(path, "dropped");
    await Deno.utime(`${paths[0]}/one.txt`, 1e9, 1e9);
    const browser = await me.page.context().newCDPSession(me.page);
    for (const type of ["dragEnter", "dragOver", "drop"] as const) {
      await browser.send("Input.dispatchDragEvent", {
        type,
        x: 600,
        y: 400,
        data: { items: [], files: paths, dragOperationsMask: 1 },
      });
    }
    await me.sees("Replace towns.csv?");
    await me.page.locator("progress").waitFor();
    await me.press("Skip");
    await me.page.locator("progress").waitFor({ state: "detached" });
    assert.equal(await me.lab.read("/data/inbox/album/one.txt"), "dropped");
    const stat = await me.page.evaluate(async () =>
      await (await fetch("api/v1/stat?path=/data/inbox/album/one.txt")).json()
    );
    assert.equal(Date.parse(stat.modified), 1e12);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
  const dataTransfer = await me.page.evaluateHandle(() => new DataTransfer());
  await me.find("link", "logo.png").dispatchEvent("dragstart", { dataTransfer });
  assert.match(
    await dataTransfer.evaluate((data) => data.getData("DownloadURL")),
    /:logo.png:http.*inbox\/logo.png$/,
  );
}

export async function editing(me: Person): Promise<void> {
  const path = "/data/notes/trip.md";
  await me.lab.put(path, trip("Fly on Friday"));
  await me.follow("notes", "trip.md");
  await me.press("Edit");
  const area = me.find("textbox", "Text");
  await area.fill(trip("Night train on Thursday"));
  const theirs = trip("Fly on Saturday", "- A day in Sintra\n");
  await me.lab.put(path, theirs);
  await area.press("Control+s");
  await me.sees("Somebody changed this file");
  await me.check("overwrite");
  assert.equal(await me.lab.read(path), theirs);
  await me.press("Merge by hand");
  assert.match(await area.inputValue(), /Night train.*Sintra/s);
  // Leaving asks first, and "no" keeps the text.
  await Promise.all([
    me.page.waitForEvent("dialog").then((asked) => asked.dismiss()),
    me.find("link", "Conflicts").click(),
  ]);
  await area.fill(trip("Night train on Thursday", "- A day in Sintra\n"));
  await me.press("Save");
  await me.page.getByText("Unsaved changes").waitFor({ state: "hidden" });
  await me.press("Close editor");
  await me.sees("Night train", me.page.getByRole("listitem"));
}

export async function time(me: Person): Promise<void> {
  const { page, lab } = me;
  const path = "/data/notes/trip.md";
  const latest = await lab.read(path);
  await me.follow("History");
  await me.sees("Night train", page.getByRole("insertion"));
  await me.check("time");
  await me.press("Restore version 1");
  await me.press("Restore");
  await me.sees("Restored trip.md");
  assert.equal(await lab.read(path), trip("Fly on Friday"));
  await me.press("Undo");
  await me.sees("Undone");
  assert.equal(await lab.read(path), latest);
}

/** The answer to the view's first request is held back until the event of a later change has arrived. */
export async function changeWhileLoading(me: Person): Promise<void> {
  const { page, lab } = me;
  const path = "/data/notes/loading.txt";
  await lab.put(path, "first");
  await page.evaluate((path) => {
    const realFetch = fetch;
    globalThis.fetch = async (input, init) => {
      const response = await realFetch(input, init);
      if (!response.url.includes("history") || !response.url.includes("loading.txt")) return response;
      globalThis.fetch = realFetch;
      const { onChange } = await import(new URL("app/base/changes.ts", location.href).href);
      await new Promise<void>((resolve) => {
        onChange(path, new AbortController().signal, () => Promise.resolve(resolve()));
        document.body.dataset.held = "";
      });
      return response;
    };
    location.hash = `#/time${path}`;
  }, path);
  await page.locator("body[data-held]").waitFor();
  await lab.put(path, "second");
  await me.sees("Version 2");
  await me.open("time", "/data/notes");
  await lab.lux9("rm", path);
}

export async function compute(me: Person): Promise<void> {
  const { page, lab } = me;
  await lab.put(
    "/data/sensors/readings.csv",
    `time,sensor,celsius\n${await lab.read("/data/sensors/today.csv")}`,
  );
  await me.goTo("Compute");
  await me.follow("data", "sensors", "readings.csv");
  await me.press("Add csv2json");
  await me.find("checkbox", "types").check();
  await me.find("columnheader", "celsius").waitFor();
  await me.press("Add jq");
  await page.keyboard.insertText("group_by(.sensor) | map({sensor: first.sensor, ");
  await me.sees("syntax error", page.getByRole("alert"));
  await page.keyboard.insertText("low: map(.celsius) | min, high: map(.celsius) | max})");
  await me.find("row", "attic 15 27").waitFor();
  // The address holds the pipeline.
  await page.reload();
  await me.find("row", "attic 15 27").waitFor();
  await me.check("compute");
  await me.press("Save as recipe");
  await me.names("range.json");
  await lab.put("/data/sensors/readings.csv", "time,sensor,celsius\n12:00,roof,40\n");
  await me.find("row", "roof 40 40").waitFor();
  await me.follow("Open range.json");
  await me.sees('"high": 40');
}

export async function inviting(me: Person): Promise<void> {
  const { page, lab } = me;
  await lab.lux9("mesh", "init", "home", "--name", "desk");
  await lab.lux9("share", "data");
  await me.goTo("Mesh");
  await me.press("Invite a node");
  await me.find("combobox", "Role").selectOption("vault");
  await me.press("Create invitation");
  await me.sees("lux9 vault add");
  await me.press("Close");
  await me.press("Invite a node");
  await me.press("Create invitation");
  await me.find("img", /QR code/).evaluate((picture: HTMLImageElement) => picture.decode());
  await me.check("invitation");
  const [, ...words] = (await page.getByText(/^lux9 join/).innerText()).split(" ");
  await me.press("Close");
  await lab.second(...words, "--name", "laptop");
  await until(
    "the laptop knows the volume",
    async () => /subscribe data/.test(await lab.second("mesh", "status")),
    SYNC_MS,
  );
  await lab.second("subscribe", "data");
  await me.sees("is up to date", me.find("region", "laptop"));
}

export async function conflicts(me: Person): Promise<void> {
  const { lab } = me;
  const paths = ["current", "other", "both", "merge"].map((name) => `/data/trips/${name}.md`);
  for (const path of paths) await lab.put(path, trip("Fly"));
  await until(
    "the laptop has the files",
    async () => await lab.read(paths[3], "second") === trip("Fly"),
    SYNC_MS,
  );
  await lab.second("mesh", "pause");
  const texts = [trip("Night train on Thursday"), trip("Drive, and stop in Porto")];
  for (const path of paths) await Promise.all([lab.put(path, texts[0]), lab.put(path, texts[1], "second")]);
  await me.sees(/behind/, me.find("region", "laptop"));
  await me.check("mesh");
  await me.follow(/^Conflicts/);
  await lab.second("mesh", "resume");
  for (const path of paths) await me.find("link", path).waitFor();
  const current = await Promise.all(paths.map((path) => lab.read(path)));
  const other = current.map((text) => texts.find((one) => one !== text));

  await me.follow(paths[0]);
  await me.find("row", /Night train.*Porto|Porto.*Night train/).waitFor();
  for (const text of ["From desk", "From laptop"]) await me.sees(text);
  for (const side of ["current", "other"]) await me.find("link", `Download the ${side} version`).waitFor();
  await me.check("conflict");
  await me.press("Keep current");
  await me.follow(paths[1]);
  await me.press("Keep other");
  await me.follow(paths[2]);
  await me.press("Keep both");
  await me.names("second.md");
  await me.follow(paths[3]);
  await me.press("Merge by hand");
  await me.check("merge");
  await me.find("textbox", "Text").fill("merged\n");
  await me.press("Save");
  await me.sees("No conflicts");
  const kept = await Promise.all([...paths, "/data/trips/second.md"].map((path) => lab.read(path)));
  assert.deepEqual(kept, [current[0], other[1], current[2], "merged\n", other[2]]);
  await me.open("time", paths[0]);
  await me.sees("Version dropped in a conflict");
}

export async function revoking(me: Person): Promise<void> {
  await me.goTo("Mesh");
  await me.lab.second("subscribe", "data", "--contents", "on-demand", "--yes");
  await until("the node knows that the laptop depends on it", () =>
    me.page.evaluate(async () => {
      const response = await fetch("api/v1/mesh/members/laptop/losses");
      return (await response.json()).warnings.length > 0;
    }), SYNC_MS);
  await me.press("Revoke laptop");
  await me.sees(/become unreachable for laptop/, me.page.getByRole("dialog"));
  await me.press("Revoke");
  await me.find("region", "laptop").waitFor({ state: "detached" });
  assert.match(await me.lab.lux9("mesh", "status"), /No other nodes/);
}
