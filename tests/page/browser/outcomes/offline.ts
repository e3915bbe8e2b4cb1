/** Changes that only the browser has. Each step starts where the one before ended. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../../../support/slowness.ts";
import type { Person } from "../person.ts";

export const STEPS = [uploadingAndSearchingOffline, tokenEndingWithEditsPending, browserEvictingItsStorage];

const FOLDER = "/data/away/trip";

async function keepOffline(me: Person): Promise<void> {
  await me.open("files", FOLDER);
  await me.press("Keep offline");
  await me.sees("You can now read and edit this folder offline");
}

async function uploadOffline(me: Person, name: string): Promise<void> {
  await me.open("files", FOLDER);
  await me.page.context().setOffline(true);
  await me.page.locator("input[multiple]").setInputFiles({ name, mimeType: "", buffer: Buffer.from(name) });
  await me.sees("Stored 1 file on this device, until the node is back");
}

function arrives(me: Person, name: string): Promise<unknown> {
  return until(`the node has ${name}`, async () => await me.lab.read(`${FOLDER}/${name}`) === name, 30_000);
}

async function uploadingAndSearchingOffline(me: Person): Promise<void> {
  const { page, lab } = me;
  await lab.put(`${FOLDER}/ticket.txt`, "seat 12");
  await keepOffline(me);
  await page.waitForFunction(() => navigator.serviceWorker.controller);
  await uploadOffline(me, "photo");
  assert.equal(await lab.read(`${FOLDER}/photo`), undefined);
  await me.find("searchbox", "Search files").fill("tick");
  await page.keyboard.press("Enter");
  await me.find("link", `ticket.txt ${FOLDER}`).waitFor();
  await page.context().setOffline(false);
  await page.getByText("on this device, until").waitFor({ state: "detached" });
  await arrives(me, "photo");
}

async function tokenEndingWithEditsPending(me: Person): Promise<void> {
  const { page, lab } = me;
  await page.goto(`${lab.url}/#ticket=${await lab.newToken("/data:write")}`);
  await me.find("button", "Sign out").waitFor();
  await uploadOffline(me, "note");
  await lab.revokeScopedTokens();
  await page.context().setOffline(false);
  await me.sees("Sign in to Lux9");
  assert.equal(await lab.read(`${FOLDER}/note`), undefined);
  await page.goto(await lab.signInUrl());
  await arrives(me, "note");
}

/** A browser that needs space deletes a site's databases, also while its page is open. */
async function browserEvictingItsStorage(me: Person): Promise<void> {
  const { page, lab } = me;
  await me.goTo("Offline");
  await me.sees(/^3 files/);
  await uploadOffline(me, "lost");
  const browser = await page.context().newCDPSession(page);
  await browser.send("Storage.clearDataForOrigin", { origin: lab.url, storageTypes: "indexeddb" });
  await me.sees("The browser has deleted the offline folders");
  await page.context().setOffline(false);
  await page.getByText("Offline. Edits").waitFor({ state: "detached" });
  await me.goTo("Offline");
  await me.sees("No offline folders");
  assert.equal(await lab.read(`${FOLDER}/ticket.txt`), "seat 12");
  await keepOffline(me);
  await uploadOffline(me, "again");
  await page.context().setOffline(false);
  await arrives(me, "again");
}
