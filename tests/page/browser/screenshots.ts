/** The scenes of the manual's pictures. Each scene continues from the state that the previous one left. */
import { userInfo } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { until } from "../../support/slowness.ts";
import type { Lab } from "../lab.ts";
import { photoName, tripPlan, writeDemoData } from "./demo_data.ts";
import { Person } from "./person.ts";
import { launch } from "./visit.ts";

const DOCUMENTS = "/vol/Documents";
const PLAN = `${DOCUMENTS}/lisbon.md`;
const WAIT_MS = 90_000;
/** Saves less than two seconds apart count as one version. */
const BETWEEN_VERSIONS_MS = 3000;

export async function takeScreenshots(lab: Lab, scratch: string, output: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const context = await launch(stack, lab.chromium, "desktop");
  context.setDefaultTimeout(WAIT_MS);
  await context.addInitScript(useManualNames, { scratch, user: userInfo().username });
  const [page] = context.pages();
  await writeDemoData(page, scratch);
  await shareAndBackUp(lab, scratch);
  await page.goto(await lab.signInUrl());
  const me = new Person(page, lab, "desktop");
  for (
    const [name, scene] of Object.entries({
      overview,
      setup,
      folders,
      photos,
      compute,
      time,
      history,
      devices,
      phone,
    })
  ) {
    await scene(me);
    await page.screenshot({ path: `${output}/${name}.png` });
    console.log(`Wrote ${output}/${name}.png`);
  }
}

/** Runs in the browser. Shows the temporary folder and the user under the names that the manual uses. */
function useManualNames({ scratch, user }: { scratch: string; user: string }): void {
  new MutationObserver(() => {
    const texts = document.createTreeWalker(document, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const text = texts.currentNode as Text;
      if (text.data === user) text.data = "ada";
      text.data = text.data.replaceAll(`${scratch}/usb`, "/media/usb")
        .replaceAll(scratch, "/home/ada")
        .replaceAll(`by ${user}`, "by ada");
    }
  }).observe(document, { childList: true, subtree: true });
}

async function shareAndBackUp(lab: Lab, scratch: string): Promise<void> {
  await lab.lux9("mesh", "init", "home", "--name", "desktop");
  const volumes = ["Documents", "Pictures"];
  for (const name of volumes) await lab.lux9("share", `${scratch}/${name}`, "--sync");
  await lab.second("join", /lux9a\w+/.exec(await lab.lux9("invite"))![0], "--name", "laptop");
  for (const name of volumes) {
    await lab.second("subscribe", name);
    await lab.lux9("vault", "add", name, `${scratch}/usb`);
  }
  await lab.lux9("status", "--wait");
}

async function overview(me: Person): Promise<void> {
  await me.page.setViewportSize({ width: 1280, height: 820 });
  await me.sees("All is in sync and backed up");
}

async function folders(me: Person): Promise<void> {
  await me.follow("Files");
  await me.find("link", /^Pictures/).waitFor();
}

async function setup(me: Person): Promise<void> {
  await me.follow("Set up a backup");
  await me.find("textbox", "Folder to back up").fill("~/Music");
  await me.find("textbox", "Backup location").fill("/media/usb");
}

async function photos(me: Person): Promise<void> {
  await me.open("files", "/vol/Pictures/Mountains");
  for (const index of [1, 2, 4]) await me.find("checkbox", `Select ${photoName(index)}`).check();
  await me.page.waitForFunction(() => !document.querySelector(".tiles .icon"));
  await waitForImages(me.page);
}

async function compute(me: Person): Promise<void> {
  await me.page.setViewportSize({ width: 1280, height: 950 });
  await me.open("compute", `${DOCUMENTS}/expenses.csv`);
  await me.press("Add csv2json");
  await me.find("checkbox", "types").check();
  await me.press("Add jq");
  await me.page.keyboard.insertText(
    "group_by(.category) | map({category: first.category, euro: map(.euro) | add})",
  );
  await me.find("row", "travel 162").waitFor();
  // The first run's times include compiling the translators.
  await me.page.reload();
  await me.find("row", "travel 162").waitFor();
  await me.page.evaluate(() => scrollTo(0, 0));
}

async function time(me: Person): Promise<void> {
  await me.page.setViewportSize({ width: 1280, height: 760 });
  await me.lab.put(PLAN, tripPlan("Fly on Friday", "A day in Sintra"));
  await sleep(BETWEEN_VERSIONS_MS);
  await me.lab.put(PLAN, tripPlan("Night train on Thursday", "A day in Sintra", "Fado on Saturday"));
  await me.open("time", PLAN);
  await me.sees("Fado", me.page.getByRole("insertion"));
}

async function history(me: Person): Promise<void> {
  await me.lab.lux9(
    "rm",
    `/vol/Pictures/Mountains/${photoName(1)}`,
    `/vol/Pictures/Mountains/${photoName(2)}`,
  );
  await me.open("time", "/vol/Pictures");
  await me.press("Restore 2 items");
  await me.sees("Brings back");
}

async function devices(me: Person): Promise<void> {
  await me.page.keyboard.press("Escape");
  await me.lab.lux9("token", "create", "--name", "Photo frame", "--scope", "/vol/Pictures:read");
  await me.follow("Devices");
  await me.sees("Photo frame");
}

/** Puts three screens of a phone's size side by side. */
async function phone(me: Person): Promise<void> {
  const { page, lab } = me;
  await lab.lux9("status", "--wait");
  await lab.second("mesh", "pause");
  await lab.put(PLAN, tripPlan("Night train on Wednesday"));
  await lab.put(PLAN, tripPlan("Drive, and stop in Porto"), "second");
  await lab.second("mesh", "resume");
  await until(
    "the conflict appears",
    async () => (await lab.lux9("ls", DOCUMENTS)).includes(".conflict-"),
    WAIT_MS,
  );

  await page.setViewportSize({ width: 375, height: 760 });
  await page.emulateMedia({ colorScheme: "dark" });
  await me.follow(/^Conflicts/, PLAN);
  await me.sees("Porto");
  const conflict = await page.screenshot();
  await me.open("files", DOCUMENTS);
  await me.sees("packing list.txt");
  const files = await page.screenshot();
  await me.follow(/^More/, "Mesh");
  await me.sees("is up to date", me.find("region", "laptop"));
  const mesh = await page.screenshot();

  const images = [files, conflict, mesh].map((png) =>
    `<img src="data:image/png;base64,${png.toString("base64")}">`
  );
  await page.goto("about:blank");
  await page.setViewportSize({ width: 3 * 375 + 2 * 16, height: 760 });
  await page.setContent(
    `<body style="margin: 0; display: flex; gap: 16px; background: white">${images.join("")}`,
  );
  await waitForImages(page);
}

async function waitForImages(page: Page): Promise<void> {
  await page.evaluate(() => Promise.all([...document.images].map((image) => image.decode())));
}
