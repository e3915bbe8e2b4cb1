/**
 * Preloaded into the tests that run in a checkout with bundled modules. The Workers that a test starts in its own process
 * then run those modules, as a user's node does. From the source, each of them would spend a second on linking.
 */
import { existsSync } from "node:fs";
import { outputFolder } from "../../cli/machine/bundler/layout.ts";

const ROOT = new URL("../../", import.meta.url).href;

globalThis.Worker = class extends Worker {
  constructor(module: string | URL, options?: WorkerOptions) {
    super(bundledFormOf(String(module)) ?? module, options);
  }
};

/** A Worker that only tests have is not bundled. */
function bundledFormOf(module: string): URL | undefined {
  if (!module.startsWith(ROOT)) return undefined;
  const bundled = new URL(`dist/${outputFolder(module.slice(ROOT.length))}/main.js`, ROOT);
  return existsSync(bundled) ? bundled : undefined;
}
