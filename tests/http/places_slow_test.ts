/** The list of a user's folders, and the front ends that rely on it. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Place } from "../../faces/client/places/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { WASMTIME } from "../support/skip.ts";
import { ALICE, expect, FILES, get, names, put } from "./requests.ts";
import { HttpRig } from "./rig.ts";

const toolCall = (name: string, args: object) => ({
  jsonrpc: "2.0",
  id: 1,
  method: "tools/call",
  params: { name, arguments: args },
});

Deno.test("a user's folders", (t) =>
  inFolder(async (scratch) => {
    for (const name of ["Pictures", "private", "root"]) {
      await Deno.mkdir(`${scratch}/${name}`, { mode: 0o700 });
    }
    await Deno.writeTextFile(`${scratch}/Pictures/Tax.PDF`, "tax");
    await using rig = await HttpRig.start({ yaml: ALICE });
    const home = ["--home", rig.node.home];
    const places = async (token?: string): Promise<Place[]> =>
      JSON.parse(await expect(200, rig.fetch("/api/v1/places", { token }))).places;
    const listed = async (token?: string) =>
      (await places(token)).filter((one) => one.isListed).map((one) => one.path).sort();
    const mcp = async (name: string, args: object) =>
      (await (await rig.fetch("/mcp", { json: toolCall(name, args) })).json()).result;
    const TOP = "/data/home/Pictures";

    await t.step("an unused /data gives way to other folders", async () => {
      assert.deepEqual(await listed(), ["/data"]);
      await ok("serve", `${scratch}/private`, "/private", ...home);
      assert.deepEqual(await listed(), ["/private"]);
      assert.deepEqual(JSON.parse((await mcp("list", { path: "/" })).content[0].text).folders, ["/private"]);
    });

    await t.step("lux9 mcp keeps its default scope, and says how to reach the other folders", async () => {
      const child = new Deno.Command(LAUNCHER, {
        args: ["mcp", ...home],
        stdin: "piped",
        stdout: "piped",
        stderr: "piped",
      }).spawn();
      await new Blob([JSON.stringify(toolCall("list", { path: "/" })), "\n"]).stream().pipeTo(child.stdin);
      const { stdout, stderr } = await child.output();
      assert.match(Buffer.from(stderr).toString(), /--scope '?\/private:write/);
      assert.match(Buffer.from(stdout).toString(), /1 folder outside \/data/);
      assert.doesNotMatch(Buffer.from(stdout).toString(), /private/);
    });

    await t.step("each token sees only the folders that it may list", async () => {
      await ok("folder", "add", `${scratch}/Pictures`, TOP, ...home);
      assert.deepEqual(await listed(), ["/data", TOP, "/private"]);
      assert.equal((await places()).find(({ path }) => path === "/private")!.hasHistory, false);
      assert.deepEqual(await places(await rig.newToken({ scopes: [`${TOP}:read`] })), [
        { path: TOP, kind: "synced", hasHistory: true, isListed: true },
      ]);
      await expect(
        200,
        rig.fetch("/api/v1/attributes?path=/data/home", { method: "PATCH", json: { mode: 0o700 } }),
      );
      assert.doesNotMatch(
        JSON.stringify(await places(await rig.newToken({ user: "alice" }))),
        /private|Pictures/,
      );
    });

    await t.step("the API and WebDAV refuse to end a sync unasked, and commands warn", async () => {
      await expect(201, put(rig, "/data/other/a", "a"));
      await ok("bind", "/data", "/alias", ...home);
      for (const path of [TOP, "/data/home", "/alias/home"]) {
        for (
          const [route, init] of [
            ["/api/v1/move", { json: { from: path, to: `${path}2`, force: false } }],
            ["/api/v1/copy", { json: { from: "/data/other", to: path, overwrite: true, force: false } }],
            [`${FILES}${path}?recursive=true&force=false`, { method: "DELETE" }],
            [`/dav${path}`, { method: "DELETE" }],
            [`/dav${path}`, { method: "MOVE", headers: { Destination: `/dav${path}2` } }],
            ["/dav/data/other", { method: "MOVE", headers: { Destination: `/dav${path}` } }],
          ] as const
        ) assert.match(await expect(409, rig.fetch(route, init)), /stops the sync/);
      }
      assert.ok((await mcp("remove", { path: TOP })).isError);
      assert.equal(await get(rig, `${TOP}/Tax.PDF`), "tax");
      assert.match((await lux9("rm", "-r", "--dry-run", TOP, ...home)).err, /stops the sync/);
      assert.match((await lux9("mv", TOP, "/data/Photos", ...home)).err, /stops the sync/);
      await expect(200, rig.fetch("/api/v1/move", { json: { from: "/data/Photos", to: TOP } }));
      await expect(200, rig.fetch("/api/v1/move", { json: { from: TOP, to: "/data/Photos" } }));
    });

    await t.step("MCP searches by pattern, and refuses syntax that it lacks", async () => {
      assert.match((await mcp("search", { path: "/data", name: "*.pdf" })).content[0].text, /Tax.PDF/);
      assert.ok((await mcp("search", { path: "/data", name: "*.{pdf,doc}" })).isError);
    });

    await t.step("MCP reduces a large picture, or says briefly why not", async () => {
      const png = await Deno.readFile(new URL("../../faces/page/app/icon.png", import.meta.url));
      await expect(201, put(rig, "/data/large.png", new Blob([png, new Uint8Array(4e6)])));
      const { content: [shown] } = await mcp("read", { path: "/data/large.png" });
      if (await WASMTIME.isThere()) assert.equal(shown.mimeType, "image/jpeg");
      else assert.match(shown.text, /could not be made smaller/);
      await expect(201, put(rig, "/data/a.heic", new Blob(["\0\0\0\x18ftypheic", new Uint8Array(1e5)])));
      assert.match((await mcp("read", { path: "/data/a.heic" })).content[0].text, /is a picture, but/);
    });

    await t.step("WebDAV keeps the bytes of a Latin-1 name", async () => {
      await expect(201, rig.fetch("/dav/private/caf%E9.txt", { method: "PUT", body: "x" }));
      assert.equal(await expect(200, rig.fetch("/dav/private/caf%E9.txt")), "x");
      assert.deepEqual(await names(rig, "/private"), ["caf\\xe9.txt"]);
    });

    await t.step("a user's own /places.json wins, and stays closed to scopes", async () => {
      await Deno.writeTextFile(`${scratch}/root/places.json`, "mine");
      await ok("serve", `${scratch}/root`, "/mine", ...home);
      await ok("bind", "--after", "/mine", "/", ...home);
      assert.equal(await get(rig, "/places.json"), "mine");
      await expect(
        403,
        rig.fetch(`${FILES}/places.json`, { token: await rig.newToken({ scopes: ["/data:read"] }) }),
      );
      assert.deepEqual(await places(), []);
    });
  }));
