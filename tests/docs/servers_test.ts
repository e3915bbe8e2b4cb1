import assert from "node:assert/strict";
import { tempFolder } from "../policies/ruled_node.ts";
import { checkPage, ROOT } from "./page.ts";

for (const [page, example] of [["how-to/servers.md", "board.ts"], ["reference/file-server.md", "clock.ts"]]) {
  Deno.test(`docs/${page} shows the whole of examples/${example}, and its sessions print what it shows`, async (t) => {
    const source = await Deno.readTextFile(`${ROOT}/docs/examples/${example}`);
    assert.ok(
      (await Deno.readTextFile(`${ROOT}/docs/${page}`)).includes("```ts\n" + source + "```\n"),
      `Copy examples/${example} into docs/${page} again`,
    );
    using folder = tempFolder();
    await Deno.symlink(`${ROOT}/docs`, `${folder.path}/docs`);
    const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await checkPage(t, { page: `docs/${page}`, cwd: folder.path, env, needs: [] });
  });
}
