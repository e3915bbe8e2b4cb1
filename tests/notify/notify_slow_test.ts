import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";

const WAIT_MS = 60_000;

Deno.test("a failed backup is announced once across retries and restarts, and so is its end", () =>
  inFolder(async (folder) => {
    const posts: string[] = [];
    let refusals = 0;
    let beats = 0;
    let isBroken = true;
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
      if (request.method === "GET") return new Response(`${++beats}`);
      if (isBroken) return new Response(`${++refusals}`, { status: 503 });
      posts.push(await request.text());
      return new Response();
    });
    const url = `http://127.0.0.1:${server.addr.port}/SECRET`;
    const home = `${folder}/home`;
    const disk = `${folder}/$(touch injected)`;
    const on = (...words: string[]) => ok(...words, "--home", home);
    const command = 'cat >> mailbox; echo "$LUX9_MESSAGE" > last';
    const yaml = JSON.stringify({
      notify: { url, command, afterSeconds: 2, heartbeat: url, heartbeatSeconds: 1 },
    });
    // Other problems, such as a full disk of the machine that tests, may be announced too.
    const eventsIn = (text: string) => text.match(/^\w+(?=: vault data in .*touch injected)/gm) ?? [];
    await Deno.mkdir(home);
    await Deno.mkdir(disk);
    const start = () => TestNode.start({ home, yaml, data: "volume" });
    {
      await using node = await start();
      await on("put", `${home}/lux9.yaml`, "/data/first");
      await on("vault", "add", "data", `${disk}/vault`);
      await Deno.rename(disk, `${folder}/unplugged`);
      await on("put", `${home}/lux9.yaml`, "/data/second");
      await until(
        "the command has run, and the post was tried again",
        async () =>
          refusals >= 2 && existsSync(`${home}/last`) &&
          eventsIn(await Deno.readTextFile(`${home}/mailbox`)).length > 0,
        WAIT_MS,
      );
      const { out } = await lux9("status", "--short", "--home", home);
      assert.match(out, /^\* check notify: its url fails.*503/m);
      await node.stop();
      assert.match(node.stderr, /503/);
      assert.doesNotMatch(node.stderr + out, /SECRET/);
    }
    isBroken = false;
    await using _node = await start();
    const beatsAtStart = beats;
    await until(
      "the queue is delivered, and the problem has lasted once more",
      () => eventsIn(posts.join("")).length > 0 && beats > beatsAtStart + 4,
      WAIT_MS,
    );
    await Deno.rename(`${folder}/unplugged`, disk);
    const events = async () =>
      [posts.join(""), await Deno.readTextFile(`${home}/mailbox`)].map((text) => eventsIn(text).join());
    await until(
      "the end is announced",
      async () => (await events()).every((all) => all.endsWith("Resolved")),
      WAIT_MS,
    );
    assert.deepEqual(await events(), ["Problem,Resolved", "Problem,Resolved"]);
    assert.ok(!existsSync(`${home}/injected`));
    assert.equal(await on("notify", "test"), "command: sent\nurl: sent\nheartbeat: sent\n");
  }));
