import { fuseMissing } from "../../../cli/mount/fuse_missing.ts";
import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

for (const page of ["docs/reference/kv.md", "docs/reference/queue.md"]) {
  Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
    using folder = tempFolder();
    const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    const needs = [{ pattern: /lux9 mount/, missing: fuseMissing }];
    try {
      await checkPage(t, { page, cwd: folder.path, env, needs });
    } finally {
      await new Deno.Command(`${ROOT}/lux9`, { args: ["umount", `${folder.path}/tree`] }).output();
    }
  });
}
