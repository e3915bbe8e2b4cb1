import { tempFolder } from "../../policies/ruled_node.ts";
import { skipUnless, WASMTIME } from "../../support/skip.ts";
import { checkPage, ROOT } from "../page.ts";

const page = "docs/reference/status.md";
const name = `${page}: every command of its sessions prints what it shows`;
Deno.test(name, { ignore: !skipUnless(name, WASMTIME) }, async (t) => {
  using folder = tempFolder();
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  await checkPage(t, { page, cwd: folder.path, env, needs: [] });
});
