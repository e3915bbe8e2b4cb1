import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { HttpRig } from "../../http/rig.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../../support/skip.ts";
import { ROOT } from "../page.ts";
import { matches } from "../masks.ts";
import { sessionsOf } from "../session.ts";

const PROGRAMS = {
  isThere: () => existsSync("/usr/bin/curl") && existsSync("/usr/bin/jq"),
  reason: "curl or jq is not installed",
};

Deno.test("docs/reference/http.md, api.md and webdav.md: every command of their sessions prints what they show", ({ name }) =>
  inFolder(async (cwd) => {
    if (!skipUnless(name, PROGRAMS)) return;
    await using rig = await HttpRig.start({ demo: true });
    await Deno.symlink(rig.node.home, `${cwd}/lux9`);
    const env = { XDG_DATA_HOME: cwd, PATH: `${ROOT}:${Deno.env.get("PATH")}`, no_proxy: "localhost" };
    for (
      const page of [
        "reference/http",
        "how-to/webdav",
        ...skipUnless("docs/reference/api.md", WASMTIME) ? ["reference/api"] : [],
      ]
    ) {
      const steps = sessionsOf(Deno.readTextFileSync(`${ROOT}/docs/${page}.md`)).flat();
      // One shell runs them all, as they share variables.
      const script = steps.map(({ command }) => command.replace(":8090", `:${rig.port}`)).join(
        "\nprintf '\\0'\n",
      );
      const args = ["-sKILL", "120", "sh", "-c", `exec 2>&1\n${script}`];
      const { stdout } = await new Deno.Command("timeout", { args, cwd, env }).output();
      const printed = new TextDecoder().decode(stdout).split("\0");
      for (const [i, { command, expected }] of steps.entries()) {
        assert.ok(matches(expected, printed[i]), `${command}\n${printed[i]}`);
      }
    }
  }));
