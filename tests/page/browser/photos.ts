/** A folder of 2,000 photos. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Page } from "playwright-core";
import type { Lab } from "../lab.ts";
import type { Person } from "./person.ts";

export const ALBUM = "/data/photos";
const PHOTOS = 2000;
const MOTIFS = 23;
const nameOf = (index: number) => `IMG_${index + 1}.jpg`;

export async function photos(me: Person): Promise<void> {
  const { page } = me;
  await makeAlbum(page, me.lab, 640, false);
  let runs = 0;
  page.on("request", (request) => runs += Number(request.url().includes("/run/thumbnail")));
  await me.open("files", ALBUM);
  await me.sees("2,000 items");
  const thumbnail = (index: number) => me.find("link", nameOf(index)).locator("img");
  const widthOf = (picture: HTMLImageElement) => picture.decode().then(() => picture.naturalWidth);
  assert.equal(await thumbnail(0).evaluate(widthOf), 320);

  await me.find("link", nameOf(0)).press("End");
  await thumbnail(PHOTOS - 1).waitFor();
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight / 2));
  const middle = PHOTOS / 2 + 6;
  await me.find("link", nameOf(middle)).scrollIntoViewIfNeeded();
  await page.waitForFunction(() => !document.querySelector(".tiles .icon"));
  for (const index of [middle + 1, middle + 2, middle + 4]) {
    await me.find("checkbox", `Select ${nameOf(index)}`).check();
  }
  await me.check("photos");
  await page.keyboard.press("Escape");
  // The work follows the screen, and not the size of the folder.
  assert.ok(await page.locator(".entries li").count() < 150);
  assert.ok(runs < 400, `${runs} thumbnails were made`);

  const top = await page.evaluate(() => scrollY);
  await me.follow(nameOf(middle), "Next");
  await me.sees("1,008 of 2,000");
  await me.find("img", nameOf(middle + 1)).waitFor();
  await me.check("photo");
  if (me.size === "desktop") await page.keyboard.press("ArrowRight");
  else await swipeLeft(page);
  await me.sees("1,009 of 2,000");
  await me.follow("Previous");
  await me.find("img", nameOf(middle + 1)).waitFor();

  // One step back, however many photos were seen; the same after a reload.
  for (const go of [() => page.goBack(), () => page.reload()]) {
    await go();
    await me.find("link", nameOf(middle)).waitFor();
    assert.equal(await page.evaluate(() => scrollY), top);
  }
  await me.press("Show a list");
  await page.locator(".rows li").first().waitFor();
  assert.equal(await page.locator(".entries img").count(), 0);
}

async function swipeLeft(page: Page): Promise<void> {
  const { x, y, width, height } = (await page.locator(".picture").boundingBox())!;
  const browser = await page.context().newCDPSession(page);
  const at = (part: number) => [{ x: x + width * part, y: y + height / 2 }];
  await browser.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: at(0.8) });
  await browser.send("Input.dispatchTouchEvent", { type: "touchMove", touchPoints: at(0.2) });
  await browser.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
}

/** Painted landscapes. With `isDistinct`, no two files are equal, so that the node's cache does not help. */
export async function makeAlbum(page: Page, lab: Lab, width: number, isDistinct: boolean): Promise<void> {
  const motifs = await page.evaluate(([count, width]) =>
    Array.from({ length: count }, (_, i) => {
      const canvas = Object.assign(document.createElement("canvas"), { width, height: width * 0.75 });
      const pen = canvas.getContext("2d")!;
      pen.scale(width / 100, width / 100);
      const disc = (hue: number, light: number, x: number, y: number, radius: number) => {
        pen.fillStyle = `hsl(${hue} 55% ${light}%)`;
        pen.beginPath();
        pen.arc(x, y, radius, 0, 7);
        pen.fill();
      };
      disc(180 + i * 47 % 200, 72, 50, 37, 100);
      disc(45, 85, 20 + i * 13 % 60, 22, 9);
      disc(90 + i * 29 % 120, 42, i * 37 % 100, 110, 68);
      disc(90 + i * 17 % 120, 28, 100 - i * 23 % 100, 125, 68);
      return canvas.toDataURL("image/jpeg", 0.8).split(",")[1];
    }), [MOTIFS, width]);
  const folder = await Deno.makeTempDir({ prefix: "lux9-" });
  try {
    for (let i = 0; i < PHOTOS; i++) {
      const motif = Buffer.from(motifs[i % MOTIFS], "base64");
      Deno.writeFileSync(
        `${folder}/${nameOf(i)}`,
        Buffer.concat([motif, Buffer.from(isDistinct ? String(i) : "")]),
      );
    }
    await lab.lux9("put", "-r", folder, ALBUM);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Scrolls through the open folder, and returns the time from each frame to the next. */
export function scrollThrough(page: Page, pxPerFrame: number, framesMax = 1e6): Promise<number[]> {
  return page.evaluate(async ([px, framesMax]) => {
    const times: number[] = [];
    let last = await new Promise(requestAnimationFrame);
    for (let top = -1; scrollY > top;) {
      top = scrollY;
      scrollBy(0, px);
      const now = await new Promise(requestAnimationFrame);
      times.push(now - last);
      last = now;
      if (times.length === framesMax) return times;
    }
    const { bottom } = document.querySelector(".entries")!.getBoundingClientRect();
    if (bottom > innerHeight) throw new Error(`Scrolling stopped at ${scrollY}, ${bottom} px before the end`);
    return times;
  }, [pxPerFrame, framesMax]);
}
