import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

const SCRIPT_BYTES_MAX = 80_000;
const KEEPING_MS = 10_000;

export async function firstView(me: Person): Promise<void> {
  const { page, lab } = me;
  const { bytes } = await openFirstView(page, await lab.signInUrl());
  assert.ok(bytes > 0 && bytes <= SCRIPT_BYTES_MAX, `${bytes} bytes of script`);
  assert.doesNotMatch(page.url(), /ticket/);
  assert.equal(await page.evaluate(() => document.cookie), "");
  const browser = await page.context().newCDPSession(page);
  assert.deepEqual((await browser.send("Page.getInstallabilityErrors")).installabilityErrors, []);
}

/** The time from the navigation to the first listing, and the bytes of script that load before it. */
export async function openFirstView(page: Page, url: string): Promise<{ ms: number; bytes: number }> {
  await page.addInitScript(() => {
    new MutationObserver(() => {
      if (document.querySelector(".entries li")) performance.mark("listed");
    }).observe(document, { childList: true, subtree: true });
  });
  await page.goto(url);
  await page.getByRole("link", { name: "README.txt" }).waitFor();
  return await page.evaluate(() => ({
    ms: performance.getEntriesByName("listed")[0].startTime,
    bytes: (performance.getEntriesByType("resource") as PerformanceResourceTiming[]).reduce(
      (sum, one) =>
        sum +
        (one.name.endsWith(".ts") && one.startTime < performance.getEntriesByName("listed")[0].startTime
          ? one.decodedBodySize
          : 0),
      0,
    ),
  }));
}

export async function offline(me: Person): Promise<void> {
  const { page, lab } = me;
  await page.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  await me.open("files", "/data/notes/9p.md");
  await me.find("heading", "9P in a page").waitFor();
  await until(
    "the preview is kept",
    () =>
      page.evaluate(async () =>
        (await (await caches.open("lux9-seen")).keys()).some(({ url }) => url.includes("md2html"))
      ),
    KEEPING_MS,
  );
  await lab.stop();
  await page.reload();
  await me.sees("Offline.");
  await me.find("heading", "9P in a page").waitFor();
  await me.follow("data", "README.txt");
  await me.sees("cannot be reached");
  await me.check("offline");
  await me.press("Sign out");
  await me.sees("Sign in to Lux9");
  assert.deepEqual(await page.evaluate(() => caches.keys()), ["lux9-app"]);
  await lab.start();
  await page.reload();
  await me.sees("Sign in to Lux9");
  assert.deepEqual(await page.context().cookies(), []);
}

export async function scopedToken(me: Person): Promise<void> {
  const { page, lab } = me;
  await page.getByLabel("Token").fill("wrong");
  await me.press("Sign in");
  await page.getByRole("alert").waitFor();
  await me.check("sign-in");
  await page.getByLabel("Token").fill(await lab.newToken("/data/notes:read"));
  await me.press("Sign in");
  await me.follow("9p.md");
  await me.find("heading", "9P in a page").waitFor();
  assert.equal(await me.find("button", "Edit").count(), 0);
  assert.equal(await page.locator("a[href^='#/servers'], a[href^='#/advice']").count(), 0);
  await me.press("Switch between dark and light");
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), "light");
  for (const folder of ["notes", "inbox"]) await lab.put(`/data/${folder}/a.conflict-687ad3b3-4bdae1ad`, "");
  await me.follow(/^Conflicts/);
  assert.deepEqual(await page.getByRole("main").getByRole("link").allInnerTexts(), ["/data/notes/a"]);
  await lab.revokeScopedTokens();
  await me.sees("Sign in to Lux9");
  await until("what was seen is forgotten", async () => !await page.evaluate(() => caches.has("lux9-seen")));
}
