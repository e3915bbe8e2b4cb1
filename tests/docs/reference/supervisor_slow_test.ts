import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/reference/supervisor.md: every command of its sessions prints what it shows", async (t) => {
  using folder = tempFolder();
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  try {
    await checkPage(t, { page: "docs/reference/supervisor.md", cwd: folder.path, env, needs: [] });
  } finally {
    await new Deno.Command(`${ROOT}/lux9`, { args: ["down", "--home", `${folder.path}/second`] }).output();
  }
});
