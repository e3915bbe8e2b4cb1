import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/how-to/mcp.md: every command of its sessions prints what it shows", async (t) => {
  using folder = tempFolder();
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  await checkPage(t, { page: "docs/how-to/mcp.md", cwd: folder.path, env, needs: [] });
});
