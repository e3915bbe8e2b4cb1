/** The chapters build on each other, so they share a node. */
import { tempFolder } from "../policies/ruled_node.ts";
import { ROOT } from "./page.ts";
import { checkReadme } from "./readme.ts";

const chapters = (...names: string[]) => names.map((name) => `docs/guide/${name}.md`);

Deno.test("the guide and the README on one machine: every command prints what they show", async (t) => {
  using home = tempFolder();
  const env = { HOME: home.path, XDG_DATA_HOME: "", PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  const pages = [...chapters("install", "troubleshooting", "mounting", "translators"), "README.md"];
  await checkReadme(t, { cwd: home.path, env }, pages);
});
