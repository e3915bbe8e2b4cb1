import assert from "node:assert/strict";
import { parse } from "yaml";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { lux9, ok } from "../../tests/support/lux9_command.ts";
import { until } from "../../tests/support/slowness.ts";
import { LAUNCHER } from "../../os/mod.ts";

const BOARD = new URL("../../docs/examples/board.ts", import.meta.url).pathname;

Deno.test("lux9 server", async (t) => {
  await using node = await hostingNode();
  const { home, client } = node;
  const server = (verb: string, ...words: string[]) => ok("server", verb, "--home", home, ...words);
  const refused = async (code: number, reason: RegExp, verb: string, ...words: string[]) => {
    const said = await lux9("server", verb, "--home", home, ...words);
    assert.match(said.err, reason);
    assert.equal(said.code, code);
  };

  await t.step("add writes its flags to lux9.yaml", async () => {
    await Deno.mkdir(`${home}/it's here`);
    await server(
      ...["add", "store"] as const,
      "--builtin",
      "kv",
      "--lazy",
      "--idle",
      "2m",
      "--read",
      `${home}/it's here`,
      "--secret",
      "key",
      "--read-tree",
      "/a/",
      "--write-tree",
      "/b",
      "--option",
      "x=1=\n2",
      "--memory",
      "256M",
      "--cpu",
      "50",
    );
    assert.deepEqual(parse(await Deno.readTextFile(`${home}/lux9.yaml`)).servers.store, {
      builtin: "kv",
      lazy: true,
      idleSeconds: 120,
      options: { x: "1=\n2" },
      grants: {
        read: [`${home}/it's here`],
        tree: [{ path: "/a", write: false }, { path: "/b", write: true }],
        secrets: ["key"],
      },
      limits: { memory: "256M", cpu: 50 },
    });
    await refused(1, /The secret key is not set/, "start", "store");
    assert.equal(await server("rm", "store"), "Removed store\n");
  });

  await t.step("a wrong command line says what to write", async () => {
    await refused(2, /Name the server's module/, "add", "x");
    await refused(2, /write --exec -- PROGRAM/, "add", "x", "program", "argument");
    await refused(2, /is a variable not set/, "add", "kv", "--write-tree", "");
    await refused(2, /The secret is empty/, "secret", "key");
    await refused(1, /There is no server "node"/, "logs", "node");
    assert.match((await lux9("server", "new", "x", "--dir", home)).err, /is not empty/);
  });

  await t.step("logs -f follows a server through stop and start, and ends with it", async () => {
    const { pid } = JSON.parse(await server("add", "board", BOARD, "--at", "/board", "--json"));
    await client.writeFile("/board/post", "hello\n");
    const following = new Deno.Command(LAUNCHER, {
      args: ["server", "logs", "-f", "board", "--home", home],
      stdout: "piped",
    }).spawn();
    let log = "";
    const ended = following.stdout.pipeTo(
      new WritableStream({ write: (bytes) => void (log += new TextDecoder().decode(bytes)) }),
    );
    await until("the backlog is printed", () => log.includes("running"));
    assert.equal(await server("stop", "board"), "Stopped board\n");
    assert.equal(await server("start", "board"), "board is running at /board\n");
    const [row] = JSON.parse(await server("ls", "--json"));
    assert.deepEqual([row.name, row.state, row.pid === pid], ["board", "running", false]);
    assert.match(await client.readText("/board/notes/1"), /^\S+: hello\n$/);
    const completed = await ok("completions", "fish", "--line", `lux9 server logs --home ${home} b`);
    assert.equal(completed, "board\n");

    assert.match(await server("rm", "board"), /Its state stays in/);
    await ended;
    assert.equal((await following.status).code, 0);
    assert.equal(log.match(/ running\n/g)?.length, 2);
    await server("rm", "--purge", "board");
    assert.throws(() => Deno.statSync(`${home}/servers/board`), Deno.errors.NotFound);
  });
});
