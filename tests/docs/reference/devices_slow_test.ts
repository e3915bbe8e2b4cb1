import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/reference/devices.md: every command of its sessions prints what it shows", async (t) => {
  using folder = tempFolder();
  for (const name of ["lux9", "docs"]) await Deno.symlink(`${ROOT}/${name}`, `${folder.path}/${name}`);
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  await checkPage(t, { page: "docs/reference/devices.md", cwd: folder.path, env, needs: [] });
});
