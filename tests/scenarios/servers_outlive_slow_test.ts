import assert from "node:assert/strict";
import { isAlive } from "../../services/hosting/testing/hosting.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { eventually } from "../support/slowness.ts";

Deno.test("no server outlives a killed node, and the next node runs the code that was added", () =>
  inFolder(async (folder) => {
    const at = ["--home", `${folder}/home`];
    const module = `${folder}/main.ts`;
    // It is too busy to notice that its channels have ended.
    const spin = 'spin: { write: () => void setTimeout(() => { console.log("spinning"); while (true); }) }';
    Deno.writeTextFileSync(
      module,
      `import { files } from "lux9"; export default files({ text: "added", ${spin} });`,
    );
    await ok("up", "--detach", ...at);
    try {
      await ok("server", "add", "busy", module, "--at", "/busy", ...at);
      await ok("put", module, "/busy/spin", ...at);
      await eventually(async () => (await ok("server", "logs", "busy", ...at)).includes("spinning"));
      const rows: { name: string; pid: number }[] = JSON.parse(await ok("ps", "--json", ...at));
      const [node, busy] = ["node", "busy"].map((name) => rows.find((row) => row.name === name)!.pid);
      assert.ok(isAlive(busy));
      Deno.kill(node, "SIGKILL");
      await eventually(() => !isAlive(busy) && !isAlive(node));
      Deno.writeTextFileSync(module, "half an edit(");
      await ok("up", "--detach", ...at);
      assert.equal(await ok("cat", "/busy/text", ...at), "added");
    } finally {
      await lux9("down", ...at);
    }
  }));
