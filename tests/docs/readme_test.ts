import { ROOT } from "./page.ts";
import { checkReadme } from "./readme.ts";

Deno.test("README: every command of its sessions prints what it shows", async (t) => {
  const home = await Deno.makeTempDir({ prefix: "lux9-readme-" });
  try {
    const env = { HOME: home, XDG_DATA_HOME: "", PATH: `${ROOT}:${Deno.env.get("PATH")}` };
    // rustup keeps its compilers in the real HOME.
    const RUSTUP_HOME = Deno.env.get("RUSTUP_HOME") ?? `${Deno.env.get("HOME")}/.rustup`;
    await checkReadme(t, { cwd: home, env: { ...env, RUSTUP_HOME } });
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});
