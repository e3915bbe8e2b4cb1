/** `lux9 forward` between two hosts. The servers listen on loopback, so there is no other route to them. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mustRun, run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";
import { Background } from "./background.ts";
import { startSshd } from "./sshd.ts";

const ENDS = `${import.meta.dirname}/ends.py`;
const POSTGRES = existsSync("/usr/lib/postgresql")
  ? `/usr/lib/postgresql/${[...Deno.readDirSync("/usr/lib/postgresql")][0].name}/bin`
  : undefined;
const AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];

/** Plan 9's dial, by a shell and the tools of any system. */
const DIAL = `net=$1/n/beta/net
exec 3<>"$net/cs"; printf 'tcp!localhost!8000' >&3
set -- $(dd bs=256 count=1 status=none <&3)
exec 4<>"$net/\${1#/net/}"; n=$(cat <&4)
echo "connect $2" >&4
exec 5<>"$net/tcp/$n/data" 4>&-
cat "$net/tcp/$n/remote"; grep -r Established "$net" >/dev/null
cat <&5 & printf 'GET /page HTTP/1.0\\r\\n\\r\\n' >&5; wait`;

const missing = ["curl", "python3"].find((program) => !which(program));

interopTest("lux9 forward", missing ? `needs ${missing}` : await networkMissing(), async (t) => {
  await using lab = await Lab.start(["alpha", "beta"]);
  await using running = new AsyncDisposableStack();
  const [alpha, beta] = lab.nodes;
  const { folder } = lab.network;
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await lab.allMeet();

  const on = ({ host }: LabNode, ...words: string[]) => [...lab.network.on(host), ...words];
  const start = (node: LabNode, ...words: string[]) => running.use(new Background(on(node, ...words)));
  const tryOn = (node: LabNode, ...words: string[]) => run(on(node)[0], on(node, ...words).slice(1));
  const runOn = (node: LabNode, ...words: string[]) => mustRun(on(node)[0], on(node, ...words).slice(1));
  const curl = (...words: string[]) => tryOn(alpha, "curl", "-qsS", "--noproxy", "nothing", ...words);
  async function forward(...words: string[]): Promise<Background> {
    const command = start(alpha, alpha.launcher, "forward", "--home", alpha.home, "--via", "beta", ...words);
    await command.says(/^(Forwarding|SOCKS)/);
    return command;
  }
  async function step(name: string, needs: string | undefined, fn: () => Promise<void>): Promise<void> {
    if (needs) console.log(`SKIP ${name}: needs ${needs}`);
    await t.step({ name, ignore: needs !== undefined, fn });
  }
  await Deno.writeTextFile(`${folder}/page`, "behind beta\n");
  await start(beta, "python3", "-um", "http.server", "-b", "127.0.0.1", "-d", folder, "8000").says(/Serving/);
  const echoing = start(beta, "python3", ENDS, "serve", "7000");
  await echoing.says(/listening/);

  await t.step("says which grant it lacks", async () => {
    const refused = async (...words: string[]) => (await alpha.try("forward", "--via", "beta", ...words)).err;
    assert.match(await refused("18000", "127.0.0.1:8000"), /lux9 mesh allow alpha --net 127.0.0.1:8000/);
    await beta.run("mesh", "allow", "alpha", "--net", "127.0.0.1:7000", "--net", "127.0.0.1:8000");
    assert.match(await refused("18000", "localhost:22"), /lux9 mesh allow alpha --net localhost:22/);
    assert.match(
      await refused("9000", "localhost:22", "--reverse"),
      /lux9 mesh allow alpha --listen 127.0.0.1:9000/,
    );
    await beta.run(
      "mesh",
      "allow",
      "alpha",
      "--net",
      "127.0.0.1:22",
      "--net",
      "localhost:5432",
      "--listen",
      "127.0.0.1:9000",
    );
  });

  await t.step("carries curl, also by SOCKS", async () => {
    assert.equal((await curl(`http://${lab.network.address("beta")}:8000/page`)).code, 7);
    await using _plain = await forward("18000", "127.0.0.1:8000");
    assert.equal((await curl("http://127.0.0.1:18000/page")).stdout, "behind beta\n");
    await using socks = await forward("--socks", "1080");
    assert.equal(
      (await curl("--socks5-hostname", "127.0.0.1:1080", "http://localhost:8000/page")).stdout,
      "behind beta\n",
    );
    assert.match(
      (await curl("--socks5", "127.0.0.1:1080", "http://127.0.0.1:8001/")).stderr,
      /SOCKS5.*\(2\)/,
    );
    await socks.says(/alpha may not connect to 127.0.0.1:8001/);
    assert.match(await beta.run("why", "/net"), /may not connect to 127.0.0.1:8001/);
    await curl("http://127.0.0.1:1080/");
    await socks.says(/only SOCKS 5/);
  });

  await step("carries ssh", which("sshd") ? undefined : "openssh-server", async () => {
    await using sshd = await startSshd(folder, "127.0.0.1:22", on(beta));
    await using _ = await forward("2222", "127.0.0.1:22");
    const said = await runOn(alpha, "ssh", ...sshd.options, "-p", "2222", "127.0.0.1", "ip -br address");
    assert.ok(said.includes(`${lab.network.address("beta")}/`), said);
  });

  await step("carries psql", POSTGRES ? undefined : "postgresql", async () => {
    const data = await Deno.makeTempDir({ prefix: "lux9-postgres-" });
    running.defer(() => Deno.remove(data, { recursive: true }));
    await Deno.chown(data, 65534, 65534);
    await runOn(
      beta,
      ...AS_NOBODY,
      `${POSTGRES}/initdb`,
      "--no-sync",
      "--no-locale",
      "-U",
      "ann",
      "-A",
      "trust",
      data,
    );
    await using postgres = start(
      beta,
      ...AS_NOBODY,
      `${POSTGRES}/postgres`,
      "-D",
      data,
      "-h",
      "127.0.0.1",
      "-k",
      data,
      "-p",
      "5432",
    );
    await postgres.says(/ready to accept/);
    await using _ = await forward("15432", "127.0.0.1:5432");
    const query = ["-XAtc", "select generate_series(1, 50000)"];
    const rows = await runOn(alpha, `${POSTGRES}/psql`, "postgres://ann@127.0.0.1:15432/postgres", ...query);
    assert.equal(rows, Array.from({ length: 50_000 }, (_, i) => `${i + 1}\n`).join(""));
  });

  await step(
    "a shell script dials by /net on a mount",
    which("fusermount3") ? undefined : "fuse3",
    async () => {
      await Deno.mkdir(`${folder}/tree`);
      await using _mount = start(
        alpha,
        alpha.launcher,
        "mount",
        "--home",
        alpha.home,
        "--foreground",
        `${folder}/tree`,
      );
      await until("the tree is mounted", () => existsSync(`${folder}/tree/n`), 20_000);
      const said = await runOn(alpha, "sh", "-ec", DIAL, "sh", `${folder}/tree`);
      assert.match(said, /^127.0.0.1!8000\nHTTP\/1.0 200 OK[^]*behind beta\n$/);
    },
  );

  const echo = await forward("17000", "127.0.0.1:7000");
  await start(alpha, "python3", ENDS, "serve", "3000").says(/listening/);
  const reverse = await forward("9000", "127.0.0.1:3000", "--reverse");
  const exchange = async (node: LabNode, port: string) =>
    assert.equal(await runOn(node, "python3", ENDS, "exchange", port), "whole\n");
  async function waiting(node: LabNode, port: string): Promise<Background> {
    const client = start(node, "python3", ENDS, "wait", port);
    await client.says(/connected/);
    return client;
  }

  await t.step(
    "carries megabytes both ways with a half-close, beside a client that never reads",
    async () => {
      await using stalled = start(alpha, "python3", ENDS, "never-read", "17000");
      await stalled.says(/^stalled/m);
      await exchange(alpha, "17000");
      await exchange(beta, "9000");
    },
  );

  await t.step("carries 2,000 connections, lets 10,000 more wait, and goes on", async () => {
    {
      await using crowd = start(alpha, "python3", ENDS, "crowd", "17000");
      await until("all are answered", () => crowd.text.includes("\n"), 120_000);
      assert.equal(crowd.text, "2000 answered\n");
      await using flood = start(alpha, "python3", ENDS, "flood", "17000");
      await echo.says(/2032 connections are open, which is the limit/);
      await flood.says(/flooded\n(alive\n){3}/);
    }
    await using _ = await waiting(alpha, "17000");
    assert.doesNotMatch(echo.text, /allows this node no more/);
  });

  await t.step("a socket that was handed over is counted, limited, and ended by a new policy", async () => {
    await using tree = await beta.tree();
    const client = await waiting(alpha, "17000");
    await until("it is counted", async () => /7000 in 1 out 1$/m.test(await tree.readText("/net/tcp/stats")));
    await beta.run("quota", "node:alpha", "--bandwidth", "12MiB");
    const startedMs = performance.now();
    await exchange(alpha, "17000");
    assert.ok(performance.now() - startedMs > 2000, "48 MiB cannot pass sooner");
    await tree.writeFile("/policies/net.yaml", "rules: [{deny: write, who: 'node:alpha', path: /net}]");
    await client.says(/ConnectionResetError/);
    await tree.writeFile("/policies/net.yaml", "rules: []");
  });

  for (const node of [beta, alpha]) {
    await t.step(
      `resets connections when ${node.name} dies, and carries new ones when it is back`,
      async () => {
        const clients = [await waiting(alpha, "17000"), await waiting(beta, "9000")];
        await node.stop("SIGKILL");
        if (node === alpha) await clients[0].says(/ConnectionResetError/);
        reverse.text = "";
        await node.start();
        await lab.allMeet();
        // To the other node, a kill with unread bytes looks like a cut until now (docs/design/network.md#resumable-streams).
        await clients[node === beta ? 0 : 1].says(/ConnectionResetError/);
        await reverse.says(/listens on 127.0.0.1:9000 again/);
        await using _ = await waiting(alpha, "17000");
      },
    );
  }

  await t.step("resets both ends when the grant is withdrawn", async () => {
    const client = await waiting(alpha, "17000");
    echoing.text = "";
    await beta.run("mesh", "deny", "alpha", "--net", "127.0.0.1:7000");
    await client.says(/ConnectionResetError/);
    await echoing.says(/ConnectionResetError/);
    await echo.says(/The grant of 127.0.0.1!7000 was withdrawn/);
    await beta.run("mesh", "deny", "alpha", "--net", "--listen");
    assert.equal(await beta.run("mesh", "allowed", "--json"), "[]\n");
    await beta.run("mesh", "allow", "alpha", "--net", "127.0.0.1:7000");
    await using _ = await waiting(alpha, "17000");
  });
});
