import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { runFolder } from "./run_folder.ts";

Deno.test("runFolder: removes what was left, and nothing that a process of another container uses", async () => {
  const home = await Deno.makeTempDir({ prefix: "lux9-runs-" });
  try {
    const runs = `${home}/cache/runs`;
    Deno.mkdirSync(`${runs}/run-left`, { recursive: true });
    // By a version that names no process of this machine, as one in a container does.
    Deno.mkdirSync(`${runs}/4194303.abc`);
    // By one whose clock was ahead.
    Deno.mkdirSync(`${runs}/4194302.abc`);
    const ahead = new Date(Date.now() + 1e11);
    Deno.utimeSync(`${runs}/4194302.abc`, ahead, ahead);
    {
      await using first = await runFolder(home);
      assert.ok(!existsSync(`${runs}/run-left`));
      await using second = await runFolder(home);
      assert.ok(existsSync(first.path) && existsSync(second.path) && first.path !== second.path);
    }
    assert.deepEqual([...Deno.readDirSync(runs)].map(({ name }) => name), ["4194303.abc"]);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});
