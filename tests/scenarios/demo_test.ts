import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { until } from "../support/slowness.ts";
import { inFolder } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

Deno.test("up --demo has its files before its first answer, and only their owner may change them", () =>
  inFolder(async (home) => {
    await using _node = new Deno.Command(LAUNCHER, { args: ["up", "--demo", "--home", home], stdout: "null" })
      .spawn();
    let first: Tree | undefined;
    await until("the node serves", async () => {
      first = await Tree.dial(`unix!${home}/run/9p`).catch(() => undefined);
      return first !== undefined;
    }, 15_000);
    await using tree = first!;
    const paths = ["notes/plan.html.fn", "notes", "sensors", "bin", "bin/hottest.sh"];
    const modes = await Promise.all(
      paths.map(async (path) => (await tree.stat(`/data/${path}`)).mode & 0o777),
    );
    assert.deepEqual(modes, [0o644, 0o755, 0o755, 0o755, 0o755]);
  }));
