import { writeRelease } from "../../../node/releases/client/testing/releases.ts";
import { tempFolder } from "../../policies/ruled_node.ts";
import { run } from "../../support/lux9_command.ts";
import { checkPage, ROOT } from "../page.ts";

for (const page of ["docs/how-to/updates.md", "docs/how-to/registry.md"]) {
  Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
    using folder = tempFolder();
    const cwd = folder.path;
    writeRelease(`${cwd}/bundle/lux9`, "0.7.0");
    await run(
      "tar",
      "-czf",
      `${cwd}/lux9-0.7.0-linux-${Deno.build.arch}.tar.gz`,
      "-C",
      `${cwd}/bundle`,
      "lux9",
    );
    const env = { XDG_DATA_HOME: `${cwd}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    await checkPage(t, { page, cwd, env, needs: [] });
  });
}
