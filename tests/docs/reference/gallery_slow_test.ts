import { WASMTIME } from "../../support/skip.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/reference/gallery.md: every command of its sessions prints what it shows", async (t) => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
  try {
    const env = { XDG_DATA_HOME: `${folder}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    const needs = [{ pattern: /./, missing: () => WASMTIME.isThere() ? undefined : WASMTIME.reason }];
    await Deno.mkdir(`${folder}/work`);
    await checkPage(t, { page: "docs/reference/gallery.md", cwd: `${folder}/work`, env, needs });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
