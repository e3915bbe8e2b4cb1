/** `./lux9 task generate screenshots`: starts two nodes, and writes the manual's pictures of their web UI. */
import { fileURLToPath } from "node:url";
import { findTool } from "../../cli/base/system_tools.ts";
import { HttpRig } from "../http/rig.ts";
import { labOf } from "./lab_of.ts";
import { FOLDER } from "./tours.ts";

const PICTURES = fileURLToPath(new URL("../../docs/pictures", import.meta.url));
const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}';

async function main(): Promise<void> {
  const chromium = findTool("chromium");
  if (!chromium) throw new Error("chromium is not on PATH. Install it, and run this task again");
  const { takeScreenshots } = await import(new URL("screenshots.ts", FOLDER).href);
  await using stack = new AsyncDisposableStack();
  const scratch = await Deno.makeTempDir({ prefix: "lux9-" });
  stack.defer(() => Deno.remove(scratch, { recursive: true }));
  const desktop = stack.use(await HttpRig.start({ yaml }));
  const laptop = stack.use(await HttpRig.start({ yaml }));
  await takeScreenshots(labOf(chromium, desktop, laptop), scratch, PICTURES);
}

if (import.meta.main) await main();
