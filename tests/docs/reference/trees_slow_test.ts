import { which } from "../../interop/command.ts";
import { WASMTIME } from "../../support/skip.ts";
import { checkPage, type Need, ROOT } from "../page.ts";

const NEEDS: readonly Need[] = [
  { pattern: /./, missing: () => WASMTIME.isThere() ? undefined : WASMTIME.reason },
  { pattern: /site/, missing: () => which("zip") ? undefined : "needs zip" },
];

Deno.test("docs/reference/trees.md: every command of its sessions prints what it shows", async (t) => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
  try {
    const env = { XDG_DATA_HOME: `${folder}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await Deno.mkdir(`${folder}/work`);
    await checkPage(t, { page: "docs/reference/trees.md", cwd: `${folder}/work`, env, needs: NEEDS });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
