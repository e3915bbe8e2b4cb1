import { WASMTIME } from "../../support/skip.ts";
import { checkPage, type Need, ROOT } from "../page.ts";

const NEEDS: readonly Need[] = [{
  pattern: /./,
  missing: () => WASMTIME.isThere() ? undefined : WASMTIME.reason,
}];

const page = "docs/how-to/typescript.md";

Deno.test(`${page}: every command prints what it shows, with no compiler on PATH`, async (t) => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-docs-" });
  try {
    const env = { XDG_DATA_HOME: `${folder}/home`, PATH: `${ROOT}:${folder}/bin` };
    for (const made of ["work", "bin"]) await Deno.mkdir(`${folder}/${made}`);
    for (const tool of ["sh", "cat", "seq", "sed", "stat", "sha256sum", "cut", "cksum"]) {
      await Deno.symlink(
        await Deno.realPath(`/usr/bin/${tool}`).catch(() => `/bin/${tool}`),
        `${folder}/bin/${tool}`,
      );
    }
    await checkPage(t, { page, cwd: `${folder}/work`, env, needs: NEEDS });
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
