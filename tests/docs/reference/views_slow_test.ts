import { WASMTIME } from "../../support/skip.ts";
import { checkPage, type Need, ROOT } from "../page.ts";

const NEEDS: readonly Need[] = [
  { pattern: /./, missing: () => WASMTIME.isThere() ? undefined : WASMTIME.reason },
];

const page = "docs/reference/views.md";

Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
  try {
    const env = { XDG_DATA_HOME: `${folder}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await Deno.mkdir(`${folder}/work`);
    await checkPage(t, { page, cwd: `${folder}/work`, env, needs: NEEDS });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
