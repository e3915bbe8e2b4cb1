import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

for (
  const page of [
    "docs/reference/policies.md",
    "docs/reference/configuration.md",
  ]
) {
  Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
    using folder = tempFolder();
    const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await checkPage(t, { page, cwd: folder.path, env, needs: [] });
  });
}
