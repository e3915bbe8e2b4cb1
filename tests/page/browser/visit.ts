import assert from "node:assert/strict";
import { createRequire } from "node:module";
import type { BrowserContext, BrowserType } from "playwright-core";
import { slowness, within } from "../../support/slowness.ts";
import type { Lab, Tour } from "../lab.ts";
import {
  changeWhileLoading,
  compute,
  conflicts,
  editing,
  files,
  inviting,
  revoking,
  time,
} from "./activities.ts";
import { anotherSite, hostileFiles } from "./bad_input.ts";
import {
  longNames,
  searchingContents,
  selecting,
  sharing,
  skippingUploads,
  sorting,
  zipping,
} from "./daily_files.ts";
import { editingDocuments } from "./documents.ts";
import { droppingAVersion, findingDamage, gettingBack, mergingEdits } from "./history.ts";
import { advice, asking, refusedSaves, servers } from "./node_views.ts";
import * as editors from "./outcomes/editors.ts";
import * as offlineOutcomes from "./outcomes/offline.ts";
import * as results from "./outcomes/results.ts";
import * as syncedFolders from "./outcomes/synced_folders.ts";
import { overview, verdictsAndRevocation } from "./overview.ts";
import { ownFolders } from "./own_folders.ts";
import { Person } from "./person.ts";
import { ALBUM, makeAlbum, photos, scrollThrough } from "./photos.ts";
import {
  anotherUser,
  comingBack,
  computingOffline,
  editingOffline,
  pinning,
  refusedEdit,
  silentNode,
} from "./pinned.ts";
import { firstView, offline, openFirstView, scopedToken } from "./session.ts";

// The suite runs with the product's import map, which has no packages for tests.
const { chromium }: { chromium: BrowserType } = createRequire(import.meta.url)("playwright-core");

const BASICS = [files, editing, time, changeWhileLoading, compute, inviting, conflicts, revoking];
const TOURS: Record<Tour, (isDesktop: boolean) => ((me: Person) => Promise<void>)[]> = {
  basics: (isDesktop) => [...BASICS, ...isDesktop ? [hostileFiles, anotherSite] : []],
  sessions: () => [offline, scopedToken],
  "daily files": () => [sorting, selecting, zipping, skippingUploads, longNames, sharing, searchingContents],
  "the overview": () => [overview],
  verdicts: () => [verdictsAndRevocation],
  "own folders": () => [ownFolders],
  history: () => [gettingBack, droppingAVersion, mergingEdits, findingDamage],
  photos: () => [photos],
  outcomes: () => [editors, syncedFolders, results, offlineOutcomes].flatMap(({ STEPS }) => STEPS),
  "servers, advice and ask": () => [servers, advice, asking, editingDocuments, refusedSaves],
  "a pinned folder": () => [
    pinning,
    computingOffline,
    editingOffline,
    comingBack,
    silentNode,
    anotherUser,
    refusedEdit,
  ],
};
const SIZES = {
  desktop: { viewport: { width: 1280, height: 900 }, colorScheme: "light" },
  phone: { viewport: { width: 375, height: 760 }, colorScheme: "dark", isMobile: true, hasTouch: true },
} as const;
const WAIT_MS = 30_000;
const STEP_MS = 120_000;

export async function visit(
  t: Deno.TestContext,
  lab: Lab,
  size: keyof typeof SIZES,
  tour: Tour,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const context = await launch(stack, lab.chromium, size);
  const [page] = context.pages();
  const problems: string[] = [];
  const crashed = new Promise((_, reject) => page.on("pageerror", reject));
  page.on("request", (request) => {
    if (request.url().startsWith("http") && !request.url().startsWith(lab.url)) problems.push(request.url());
  });
  const person = new Person(page, lab, size);
  for (const step of [firstView, ...TOURS[tour](size === "desktop")]) {
    context.setDefaultTimeout(WAIT_MS * slowness());
    const isGood = await t.step(step.name, async () => {
      assert.ok(
        await within(STEP_MS, Promise.race([crashed, step(person).then(() => true)])),
        "The step did not end",
      );
      assert.deepEqual(problems, []);
    });
    if (!isGood) {
      return console.log(
        await page.locator("body").innerText().then((text) => text.slice(0, 1500)),
        problems,
      );
    }
  }
}

/** For `deno task bench page`. */
export async function timeFirstView(path: string, url: string): Promise<{ ms: number; bytes: number }> {
  await using stack = new AsyncDisposableStack();
  return await openFirstView((await launch(stack, path, "desktop")).pages()[0], url);
}

/** For `deno task bench page`: the times between frames while a folder of new photos scrolls by, and the work of the page's thread. */
export async function timeScrolling(
  lab: Lab,
  size: keyof typeof SIZES,
  pxPerFrame: number,
): Promise<{ browsing: number[]; flick: number[] }> {
  await using stack = new AsyncDisposableStack();
  const [page] = (await launch(stack, lab.chromium, size)).pages();
  await openFirstView(page, await lab.signInUrl());
  await makeAlbum(page, lab, 1600, true);
  const person = new Person(page, lab, size);
  await person.open("files", ALBUM);
  await person.sees("2,000 items");
  await page.locator(".tiles img").first().waitFor();
  // Ten seconds that are slow enough for thumbnails to load, then the rest.
  return { browsing: await scrollThrough(page, 10, 600), flick: await scrollThrough(page, pxPerFrame) };
}

export async function launch(
  stack: AsyncDisposableStack,
  path: string,
  size: keyof typeof SIZES,
  moreArgs: readonly string[] = [],
): Promise<BrowserContext> {
  // The suite finds processes that are left over by a variable.
  const env = Object.entries(Deno.env.toObject()).filter(([name]) => /^(PATH$|LUX9_)/.test(name));
  const home = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  return stack.use(
    await chromium.launchPersistentContext("", {
      ...SIZES[size],
      locale: "en-GB",
      executablePath: path,
      env: { ...Object.fromEntries(env), HOME: home },
      args: [
        "--disable-gpu",
        "--disable-quic",
        "--no-proxy-server",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
        ...moreArgs,
      ],
    }),
  );
}
