/** A detached node whose Workers are killed while clients write. */
import assert from "node:assert/strict";
import { appendFileSync, existsSync, statSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { holderOf } from "../../node/home/mod.ts";
import { amount } from "../support/form.ts";
import { outcome, ruledNode } from "../policies/ruled_node.ts";
import { until } from "../support/slowness.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { openDescriptors } from "../support/process.ts";
import type { ProcStatus } from "../../services/proc/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";

const WAIT_MS = 60_000;

Deno.test("up --detach, kills of Workers under load, ps and down", (t) =>
  inFolder(async (home) => {
    const at = ["--home", home];
    // Started from a script that holds a file open, in a folder that is then removed: every Worker starts without it.
    const script = 'mkdir start && cd start && "$@" 9>../held && rmdir ../start';
    const welcome = await new Deno.Command("/bin/sh", {
      args: ["-c", script, "sh", LAUNCHER, "up", "--detach", "--http", "127.0.0.1:0", ...at],
      cwd: home,
      stdout: "piped",
    }).spawn().stdout.text();
    await using tree = await Tree.dial(`unix!${home}/run/9p`);
    const text = async (path: string) => new TextDecoder().decode(await tree.readFile(path));
    const status = async (name: string): Promise<ProcStatus> =>
      JSON.parse(await text(`/proc/${name}/status.json`));
    const pid = (await status("node")).pid!;
    using cleanUp = new DisposableStack();
    cleanUp.defer(() => holderOf(home) === pid && Deno.kill(pid, "SIGKILL"));
    const port = Number(/http:\/\/\S+:(\d+)/.exec(welcome)![1]);
    const token = (await ok("token", "create", ...at)).trim();
    const request = (path: string, init: RequestInit & { headers?: Record<string, string> } = {}) =>
      fetch(`http://127.0.0.1:${port}${path}`, {
        ...init,
        headers: { authorization: `Bearer ${token}`, ...init.headers },
      });
    const runs = (name: string) =>
      until(`${name} runs`, async () => (await status(name)).state === "running", WAIT_MS);
    async function command(name: string, word: string): Promise<void> {
      await tree.writeFile(`/proc/${name}/ctl`, `${word}\n`);
      await runs(name);
    }

    await t.step("the node has left the terminal's session, and a second start fails", async () => {
      assert.match(welcome, /serves your tree[^]*Stop with lux9 down --home/);
      assert.equal(Number(Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ")[1].split(" ")[3]), pid);
      const { code, out, err } = await lux9("up", "--detach", ...at);
      assert.deepEqual([code, out], [1, ""]);
      assert.match(err, new RegExp(`^lux9: Another node \\(process ${pid}\\)`));
    });

    await t.step(
      "the node has none of its caller's files open, logs its start, and ignores SIGHUP",
      async () => {
        assert.notEqual(await Deno.readLink(`/proc/${pid}/fd/9`).catch(() => ""), `${home}/held`);
        await until(
          "it logs",
          () => Deno.readTextFileSync(`${home}/lux9.log`).includes(`Z Started (process ${pid})`),
        );
        Deno.kill(pid, "SIGHUP");
        assert.equal((await status("node")).pid, pid);
      },
    );

    await t.step("no acknowledged write is lost, and 9P clients see no error", async () => {
      const written: string[] = [];
      let isWriting = true;
      async function write(by: string, put: (path: string) => Promise<boolean | void>): Promise<void> {
        for (let i = 0; isWriting; i++) {
          if (await put(`/data/${by}${i}`) !== false) written.push(`/data/${by}${i}`);
          // Paces the writer, to bound the number of files.
          await new Promise((wake) => setTimeout(wake, 5));
        }
      }
      const writers = Promise.all([
        write("nine", (path) => tree.writeFile(path, path)),
        write("http", (path) =>
          request(`/api/v1/files${path}`, { method: "PUT", body: path })
            .then((response) => response.text().then(() => response.ok)).catch(() => false)),
      ]);
      for (let round = 0; round < amount(1, 10); round++) {
        for (const name of ["state-data", "http"]) {
          const count = written.length;
          await until(
            "both write",
            () => written.slice(count).some((path) => path.includes("http")),
            WAIT_MS,
          );
          await command(name, "kill");
        }
      }
      isWriting = false;
      await writers;
      for (const path of written) assert.equal(await text(path), path);
      assert.match(await ok("ps", ...at), /^state-data +worker +running .* [1-9]\d* +killed on request/m);
      const rows: ProcStatus[] = JSON.parse(await ok("ps", "--json", ...at));
      const { state, restarts, lastReason, ...http } = rows.find(({ name }) => name === "http")!;
      assert.deepEqual(
        [http.pid, state, restarts, lastReason],
        [pid, "running", amount(1, 10), "killed on request"],
      );
    });

    await t.step(
      "an upload goes on after a kill in the middle of its body, and no descriptor stays",
      async () => {
        const tus = { "tus-resumable": "1.0.0", "content-type": "application/offset+octet-stream" };
        const begun = await request("/api/v1/uploads", {
          method: "POST",
          headers: {
            "tus-resumable": "1.0.0",
            "upload-length": "9",
            "upload-metadata": `path ${btoa("/data/film")}`,
          },
        });
        await begun.text();
        const url = begun.headers.get("location")!;
        const patch = (offset: number, body: BodyInit) =>
          request(url, { method: "PATCH", headers: { ...tus, "upload-offset": `${offset}` }, body });
        assert.equal((await patch(0, "abc")).status, 204);
        const endless = new ReadableStream({
          start: (body) => body.enqueue(new TextEncoder().encode("def")),
        });
        const broken = assert.rejects(patch(3, endless));
        await command("http", "kill");
        await broken;
        const offset = Number(
          (await request(url, { method: "HEAD", headers: tus })).headers.get("upload-offset"),
        );
        assert.ok(offset >= 3);
        assert.equal((await patch(offset, "abcdefghi".slice(offset))).status, 204);
        assert.equal(await text("/data/film"), "abcdefghi");

        await command("http", "restart");
        const before = openDescriptors(pid);
        for (const word of ["restart", "kill"]) await command("http", word);
        await until("the descriptors are closed", () => openDescriptors(pid) <= before);
      },
    );

    await t.step("a crash loop is in the status, and ends with its cause", async () => {
      await tree.writeFile("/proc/http/ctl", "stop");
      // The kills above are a crash loop too, until state-data has run for five seconds.
      assert.match(await text("/status"), /http is stopped(; state-data has died .*)?: see lux9 ps/);
      assert.match((await lux9("open", "--print", ...at)).err, /HTTP is stopped: see lux9 ps/);
      Deno.writeTextFileSync(`${home}/word`, "kill");
      assert.match((await lux9("put", `${home}/word`, "/proc/http/ctl", ...at)).err, /nothing to kill/);
      {
        using _squatter = Deno.listen({ hostname: "127.0.0.1", port });
        await tree.writeFile("/proc/http/ctl", "start");
        await until(
          "it is trouble",
          async () => /http has died \d+ times in a row \(Cannot serve HTTP/.test(await text("/status")),
          WAIT_MS,
        );
      }
      await runs("http");
      assert.equal(await (await request("/api/v1/files/data/film")).text(), "abcdefghi");
      await until("it is healthy", async () => !(await text("/status")).includes("workerTrouble"), WAIT_MS);
      assert.match(await text("/proc/http/log"), /died: Cannot serve HTTP.*next start in 100 ms/);
    });

    await t.step("wrong lines and tokens with scopes are refused", async () => {
      assert.equal(await outcome(tree.writeFile("/proc/http/ctl", "explode")), "EINVAL");
      const scoped = (await ok("token", "create", "--scope", "/:write", ...at)).trim();
      for (
        const [path, method] of [["proc/http/ctl", "PUT"], ["proc/http/log", "GET"], ["proc.json", "GET"]]
      ) {
        const body = method === "PUT" ? "stop" : undefined;
        const response = await request(`/api/v1/files/${path}`, {
          method,
          body,
          headers: { authorization: `Bearer ${scoped}` },
        });
        assert.equal(response.status, 403, await response.text());
      }
    });

    await t.step("the log is bounded", async () => {
      appendFileSync(`${home}/lux9.log`, new Uint8Array(2 << 20));
      await until("it is rotated", () => statSync(`${home}/lux9.log`).size === 0, WAIT_MS);
      assert.ok(existsSync(`${home}/lux9.log.1`));
    });

    await t.step("down returns when the home is free, also after ^Z and without the socket", async () => {
      await tree.writeFile("/data/last", "written");
      assert.equal((await lux9("snapshot", "restore", "data", "now", "", ...at)).code, 2);
      Deno.kill(pid, "SIGSTOP");
      Deno.removeSync(`${home}/run/9p`);
      assert.equal(await ok("down", ...at), `Stopped the node (process ${pid})\n`);
      using lock = Deno.openSync(`${home}/lock`);
      assert.ok(lock.tryLockSync(true));
      lock.unlockSync();
      assert.match(Deno.readTextFileSync(`${home}/lux9.log`), /Z Stopped: all data is on disk/);
      assert.equal(await ok("down", ...at), `No node runs in ${home}\n`);
      await ok("volume", "verify", "data", ...at);
    });
  }));

Deno.test("/proc is the owner's alone, has no file that blocks, and gives way to lux9.yaml", async () => {
  {
    await using node = await ruledNode();
    await node.rule({ allow: ["read", "write"], who: "eve", path: "/**" });
    for (const user of ["eve", "none", "node:beta"]) {
      for (const path of ["/proc/node/status", "/proc.json"]) {
        assert.match(await outcome((await node.as(user)).readFile(path)), /EACCES|ENOENT/, `${user} ${path}`);
      }
    }
    for await (const folder of node.owner.list("/proc")) {
      for await (const { name } of node.owner.list(`/proc/${folder.name}`)) {
        await node.text(`/proc/${folder.name}/${name}`);
      }
    }
    assert.equal(await outcome(node.owner.writeFile("/proc/new", "")), "EROFS");
  }
  await using node = await ruledNode("mounts: [{ at: /proc, mem: {} }]");
  await node.owner.writeFile("/proc/mine", "kept");
  assert.equal(await outcome(node.owner.stat("/proc/node")), "ENOENT");
  assert.equal(JSON.parse(await node.text("/proc.json"))[0].name, "node");
});
