import { ROOT } from "./page.ts";
import { checkReadme } from "./readme.ts";

for (const page of ["README.md", "docs/tutorials/first-mount.md"]) {
  Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
    const home = await Deno.makeTempDir({ prefix: "lux9-readme-" });
    try {
      const env = { HOME: home, XDG_DATA_HOME: "", PATH: `${ROOT}:${Deno.env.get("PATH")}` };
      await checkReadme(t, { cwd: home, env }, page);
    } finally {
      await Deno.remove(home, { recursive: true });
    }
  });
}
