import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

const page = "how-to/servers.md";

Deno.test(`docs/${page}: every command of its sessions prints what it shows`, async (t) => {
  using folder = tempFolder();
  await Deno.symlink(`${ROOT}/docs`, `${folder.path}/docs`);
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  await checkPage(t, { page: `docs/${page}`, cwd: folder.path, env, needs: [] });
});
