/** The official client, on both transports, with and without the handshake. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { HttpRig } from "../http/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { ok } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** Where .ci/run installs it. It is not in deno.lock, since users would download it. */
const MODULES = fileURLToPath(new URL("../../.lux9/mcp-client/node_modules/", import.meta.url));
const SCOPE = "/data/notes:write";
const missing = existsSync(MODULES)
  ? undefined
  : "@modelcontextprotocol/client is not installed: see .ci/run";

interopTest("the official MCP client", missing, async (t) => {
  const require = createRequire(MODULES);
  const { Client, StreamableHTTPClientTransport } = require("@modelcontextprotocol/client");
  const { StdioClientTransport } = require("@modelcontextprotocol/client/stdio");
  await using rig = await HttpRig.start({ demo: true });
  const home = ["--home", rig.node.home];
  const headers = { Authorization: `Bearer ${await rig.newToken({ scopes: [SCOPE] })}` };
  const transports = {
    stdio: () =>
      new StdioClientTransport({
        command: LAUNCHER,
        args: ["mcp", "--scope", SCOPE, ...home],
        env: Deno.env.toObject(),
      }),
    HTTP: () => new StreamableHTTPClientTransport(new URL(`${rig.url}/mcp`), { requestInit: { headers } }),
  };

  for (const [way, transport] of Object.entries(transports)) {
    for (const mode of ["legacy", { pin: "2026-07-28" }] as const) {
      const name = `${way}, ${mode === "legacy" ? "with the handshake" : mode.pin}`;
      await t.step(name, async () => {
        await using cleanup = new AsyncDisposableStack();
        const client = cleanup.adopt(
          new Client({ name, version: "1" }, { versionNegotiation: { mode } }),
          (open) => open.close(),
        );
        await client.connect(transport());
        const call = async (name: string, args: object): Promise<string> =>
          (await client.callTool({ name, arguments: args })).content[0].text;
        const path = "/data/notes/9p.md";

        assert.equal((await client.listTools()).tools.length, 9);
        assert.match(await call("list", { path: "/data/notes" }), /9p\.md/);
        const original = await call("read", { path });
        assert.match(original, /^# 9P in a page/);
        const { versions } = JSON.parse(await call("history", { path }));
        await call("write", { path, content: "one\nGröße (2)\n" });
        if (way === "stdio" && mode === "legacy") await rig.restart();
        assert.equal(await call("read", { path: versions[0].source }), original);
        const later = JSON.parse(await call("history", { path }));
        assert.equal(await call("read", { path: later.versions[1].source }), original);
        assert.deepEqual(JSON.parse(await call("search", { path: "/", text: "größe (" })).matches, [{
          path,
          line: 2,
          text: "Größe (2)",
        }]);
        assert.match(await call("read", { path: "/data/sensors/today.csv" }), /^EACCES/);
        assert.match(await call("write", { path: "/data/outside", content: "" }), /^EACCES/);

        const { session, changes } = JSON.parse(await call("changes", {}));
        assert.deepEqual(changes, [{ path, change: "modified", undone: false }]);
        await ok("mcp", "undo", session, ...home);
        assert.equal(await call("read", { path }), original);
      });
    }
  }
});
