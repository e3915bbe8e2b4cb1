import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { type CertifiedKey, issue, newAuthority } from "../../faces/certificates/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { run } from "../interop/command.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { eventually } from "../support/slowness.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";

const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };

Deno.test("outbound: gives a running node a proxy and certificates", (t) =>
  inFolder(async (home) => {
    await using stack = new AsyncDisposableStack();
    const serveTls = ({ cert, key }: CertifiedKey) =>
      `https://127.0.0.1:${
        stack.use(Deno.serve({ ...LOOPBACK, cert, key }, () => new Response())).addr.port
      }`;
    const system = `${home}/system.pem`;
    await Deno.writeTextFile(system, (await newAuthority([])).cert);
    stack.use(await TestNode.start({ home, env: { SSL_CERT_FILE: system, DENO_TLS_CA_STORE: "system" } }));
    const testNotify = async () => (await lux9("notify", "test", "--home", home)).out;
    async function apply(config: object): Promise<string> {
      await Deno.writeTextFile(`${home}/lux9.yaml`, JSON.stringify(config));
      return await ok("apply", "--home", home);
    }

    await t.step(
      "a certificate holds for its endpoint alone, and a new authority needs no restart",
      async () => {
        const authority = await newAuthority([]);
        const url = serveTls(await issue(authority, ["127.0.0.1"]));
        const heartbeat = serveTls(await issue(authority, ["127.0.0.1"]));
        const config = {
          notify: { url, heartbeat },
          outbound: { certificates: [{ endpoint: url, file: "nas.pem" }] },
        };
        await Deno.writeTextFile(`${home}/nas.pem`, authority.key);
        await assert.rejects(apply(config), /nas.pem has no certificate/);
        await Deno.writeTextFile(`${home}/nas.pem`, authority.cert);
        await apply(config);
        assert.match(await testNotify(), /^url: sent\nheartbeat: .*outbound\.certificates/);
        await Deno.writeTextFile(system, authority.cert);
        assert.equal(await testNotify(), "url: sent\nheartbeat: sent\n");
        await apply({ notify: { url: serveTls(authority) } });
        assert.match(await testNotify(), /CA:FALSE/);
      },
    );

    await t.step("the node and commands use the proxy, whose password no token gets", async () => {
      const asked: string[] = [];
      const { addr } = stack.use(Deno.serve(LOOPBACK, ({ url, headers }) => {
        asked.push(`${new URL(url).host} ${headers.get("proxy-authorization")}`);
        return new Response();
      }));
      const outbound = { proxy: `http://ann:SECRET@127.0.0.1:${addr.port}` };
      assert.doesNotMatch(await apply({ outbound, notify: { url: "http://hook.invalid/" } }), /SECRET/);
      assert.equal(await testNotify(), "url: sent\n");
      await Deno.writeTextFile(`${home}/key`, await newPaperKey());
      await run(
        LAUNCHER,
        [
          "vault",
          "history",
          "s3://backups",
          "--endpoint",
          "http://s3.invalid",
          "--key",
          `${home}/key`,
          "--home",
          home,
        ],
        { env: { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" } },
      );
      assert.deepEqual(
        asked,
        ["hook.invalid", "s3.invalid"].map((host) => `${host} Basic ${btoa("ann:SECRET")}`),
      );
      await apply({ outbound });
      await using token = await Tree.dial(
        { net: "unix", path: socketOf(home) },
        { uname: delegatedUname({}) },
      );
      await assert.rejects(token.readText("/configuration/running.yaml"), /denied|owner/i);
      await assert.rejects(token.writeFile("/configuration/ctl", "apply bytes=2\n{}"), /denied|owner/i);
    });

    await t.step("orders of certificates use a proxy that is set while their listener runs", async () => {
      const proxy = stack.use(Deno.listen({ hostname: "127.0.0.1", port: 0 }));
      const http = [`127.0.0.1:0,acme=https://acme.invalid/dir,name=a.test,challenge=${freePort()}`];
      await apply({ http, outbound: { proxy: "http://127.0.0.1:1" } });
      await apply({ http, outbound: { proxy: `http://127.0.0.1:${proxy.addr.port}` } });
      let asked = "";
      proxy.accept().then(async (connection) => {
        const bytes = new Uint8Array(100);
        await connection.read(bytes).finally(() => connection.close());
        asked = new TextDecoder().decode(bytes);
      }, () => {});
      await eventually(() => asked.startsWith("CONNECT acme.invalid:443 "));
    });
  }));

Deno.test("outbound: an unusable proxy is refused when it is new, and else fails requests", () =>
  inFolder(async (home) => {
    const write = (config: object) => Deno.writeTextFile(`${home}/lux9.yaml`, JSON.stringify(config));
    const unusable = { proxy: "socks4://ann:SECRET@127.0.0.1:1" };
    const notify = { url: "http://hook.invalid/" };
    async function refusesAnother(): Promise<void> {
      await Deno.writeTextFile(`${home}/new.yaml`, "outbound: {proxy: 'http://ann:SECRET@127.0.0.1:99999'}");
      const { code, err } = await lux9("apply", `${home}/new.yaml`, "--home", home);
      assert.equal(code, 1);
      assert.match(err, /new.yaml:1.*outbound.proxy cannot be used: its port/);
      assert.doesNotMatch(err, /SECRET/);
    }
    await write({ notify, outbound: unusable });
    await refusesAnother();

    await using _node = await TestNode.start({ home });
    await refusesAnother();
    assert.match((await lux9("notify", "test", "--home", home)).out, /outbound.proxy cannot be used/);
    assert.match(await ok("status", "--home", home), /outboundTrouble +outbound.proxy cannot be used/);
    assert.match((await lux9("status", "--short", "--home", home)).out, /outbound.proxy cannot be used/);

    await write({ notify, outbound: { ...unusable, noProxy: ["nas", "nas:9000"] } });
    const { code, err } = await lux9("apply", "--home", home);
    assert.equal(code, 0);
    assert.match(err, /Entry 2 of outbound.noProxy has no effect: it has a port/);
    await write({});
    await ok("apply", "--home", home);
    assert.doesNotMatch(await ok("status", "--home", home), /outbound/);

    await Deno.writeTextFile(`${home}/lux9.yaml`, "outbound:\n  proxy: http://127.0.0.1:1\n  mistyped: 1\n");
    const listed = await run(LAUNCHER, ["release", "list", "--repository", notify.url, "--home", home]);
    assert.match(listed.stderr, /The proxy in lux9.yaml cannot be read/);
  }));
