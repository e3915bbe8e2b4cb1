/** The page in Chromium. LUX9_SCREENSHOTS names a folder for a picture of each state that axe-core checks. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { findTool } from "../../cli/base/system_tools.ts";
import { HttpRig } from "../http/rig.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import type { Tour } from "./lab.ts";
import { labOf } from "./lab_of.ts";

export const FOLDER = new URL("browser/", import.meta.url);
const chromium = findTool("chromium");
const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}';
const NEEDS = [
  { reason: "chromium is not on PATH", isThere: () => chromium !== undefined },
  {
    reason: "playwright-core and axe-core are missing: npm install --prefix tests/page/browser",
    isThere: () => existsSync(new URL("node_modules/axe-core", FOLDER)),
  },
  WASMTIME,
];

/** Declares a test for each size. Each has its own node and browser. */
export function testTour(tour: Tour, sizes: readonly string[] = ["desktop", "phone"]): void {
  for (const size of sizes) {
    browserTest(`the page on a ${size}: ${tour}`, async (t) => {
      await using first = await HttpRig.start({ demo: true, yaml });
      await using second = tour === "basics" || tour === "the overview" || tour === "verdicts"
        ? await HttpRig.start({ yaml })
        : undefined;
      const { visit } = await import(new URL("visit.ts", FOLDER).href);
      await visit(t, labOf(chromium!, first, second), size, tour);
      assert.equal(first.node.stderr, "");
    });
  }
}

export function browserTest(name: string, fn: (t: Deno.TestContext) => Promise<void>): void {
  // Playwright keeps timers and signal listeners.
  Deno.test({
    name,
    fn,
    ignore: !NEEDS.every((need) => skipUnless(name, need)),
    sanitizeOps: false,
    sanitizeResources: false,
  });
}
