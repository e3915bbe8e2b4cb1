import { fuseMissing } from "../../../cli/mount/fuse_missing.ts";
import { findTool } from "../../../cli/base/system_tools.ts";
import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/how-to/encryption.md: every command of its sessions prints what it shows", async (t) => {
  using folder = tempFolder();
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  const missing = () => findTool("gocryptfs") ? fuseMissing() : "gocryptfs is not installed";
  const needs = [{ pattern: /home encrypt/, missing }];
  await checkPage(t, { page: "docs/how-to/encryption.md", cwd: folder.path, env, needs });
});
