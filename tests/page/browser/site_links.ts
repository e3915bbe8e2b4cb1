import assert from "node:assert/strict";
import { launch } from "./visit.ts";

const ORIGIN = "http://localhost";

/**
 * Follows every link of a static site from its index, also those of feeds, and decodes every picture. The browser's
 * requests are answered from the folder. Returns the paths that it asked for, and the width of each picture.
 */
export async function followLinks(
  chromium: string,
  folder: string,
): Promise<{ paths: string[]; widths: number[] }> {
  await using stack = new AsyncDisposableStack();
  const [page] = (await launch(stack, chromium, "desktop")).pages();
  const paths = new Set<string>();
  await page.route("**", (route) => {
    const path = decodeURIComponent(new URL(route.request().url()).pathname);
    paths.add(path);
    return route.fulfill({ path: folder + path }).catch(() =>
      route.fulfill({ status: 404, body: "Not found" })
    );
  });
  const urls = new Set([`${ORIGIN}/index.html`]);
  const widths: number[] = [];
  for (const url of urls) {
    assert.ok((await page.goto(url))?.ok(), url);
    if (!/\.(html|xml)$/.test(url)) continue;
    const found = await page.evaluate(() => ({
      links: [...document.querySelectorAll("[href]")].map((link) => link.getAttribute("href")!),
      widths: [...document.images].map((image) => image.naturalWidth),
      isMalformed: document.querySelector("parsererror") !== null,
    }));
    assert.ok(!found.isMalformed && found.links.length > 0, url);
    for (const link of found.links) urls.add(new URL(link, url).href);
    widths.push(...found.widths);
  }
  return { paths: [...paths].sort(), widths };
}
