/** TLS, judged by curl with OpenSSL and by Deno's rustls. Pebble is Let's Encrypt's authority for tests. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { issue, newAuthority } from "../../faces/certificates/mod.ts";
import { parseHttpListen } from "../../node/config/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { answerOf, FILES, raw } from "./requests.ts";
import { HttpRig } from "./rig.ts";
import { LAUNCHER } from "../../os/mod.ts";

const QUICK = { LUX9_HTTP_PATIENCE_MS: "1500" };
const program = (name: string) => ({
  isThere: () => existsSync(`/usr/bin/${name}`),
  reason: `${name} is not installed`,
});

Deno.test("parseHttpListen refuses other machines without TLS, and half a way to it", () => {
  for (const text of ["0.0.0.0:80", "[::]:80", "192.168.1.2:80,name=a"]) {
    assert.throws(() => parseHttpListen(text), /without TLS/);
  }
  for (
    const text of [
      "80,cert=a",
      "80,behind-proxy",
      "80,mesh-ca,cert=a,key=a",
      "80,acme=x,name=a",
      "99999",
      "80,tls",
    ]
  ) {
    assert.throws(() => parseHttpListen(text), { code: "EINVAL" }, text);
  }
  assert.equal(parseHttpListen("0.0.0.0:80,behind-proxy,name=a").tls.by, "proxy");
});

Deno.test("behind a proxy the cookie is Secure, and only the https origin counts", async () => {
  await using rig = await HttpRig.start({ data: "folder", httpOptions: ",behind-proxy,name=files.test" });
  for (const host of ["files.test", "127.0.0.1"]) {
    const signIn = (origin: string) => answerOf(raw(rig, "POST /api/v1/session", { host, origin }));
    assert.match(await signIn("https://files.test"), /set-cookie: __Host-.*; Secure/);
    assert.match(await signIn("http://files.test"), /^HTTP.1.1 403/);
  }
});

Deno.test("one authority serves two nodes, and a replaced certificate is taken up", ({ name }) =>
  inFolder(async (folder) => {
    if (!skipUnless(name, program("curl"))) return;
    await using alpha = await HttpRig.start({ data: "folder", httpOptions: ",mesh-ca,name=alpha.lan" });
    const root = `${folder}/root`;
    const pem = `${folder}/beta.lan.pem`;
    const shown = await ok("certificate", "--home", alpha.node.home);
    await Deno.writeTextFile(root, shown);
    assert.ok(shown.endsWith(await curl(alpha, "alpha.lan", root, "/trust/lux9.crt")));
    assert.match(await trusting(shown, `https://127.0.0.1:${alpha.port}/trust`), /iPhone/);

    await new Deno.Command(LAUNCHER, {
      args: ["certificate", "--home", alpha.node.home, "beta.lan"],
      cwd: folder,
    }).output();
    await using beta = await HttpRig.start({
      data: "folder",
      httpOptions: `,cert=${pem},key=${pem}`,
      env: QUICK,
    });
    const says = (host: string, text: RegExp) =>
      until(`${text}`, async () => text.test(await curl(beta, host, root)), 15_000);
    await says("beta.lan", /"pid"/);
    await Deno.writeTextFile(pem, "cut short");
    await until("it is reported", () => beta.node.stderr.includes("not a certificate"), 15_000);
    await says("beta.lan", /"pid"/);

    const authority = JSON.parse(await Deno.readTextFile(`${alpha.node.home}/http/authority.json`));
    await assert.rejects(issue(authority, ["bank.test"]), /cannot sign/);
    const { cert, key } = await issue({ ...authority, permitted: ["test"] }, ["bank.test"]);
    await Deno.writeTextFile(pem, key + cert);
    await says("bank.test", /permitted subtree violation/);
  }));

Deno.test("ACME: a certificate is ordered, renewed, and kept while the authority is away", ({ name }) =>
  inFolder(async (folder) => {
    if (!skipUnless(name, program("pebble")) || !skipUnless(name, program("curl"))) return;
    const [acme, management, httpPort, dns, dnsControl] = Array.from({ length: 5 }, freePort);
    const own = await newAuthority([]);
    const pebble = {
      listenAddress: `127.0.0.1:${acme}`,
      managementListenAddress: `127.0.0.1:${management}`,
      certificate: `${folder}/cert`,
      privateKey: `${folder}/key`,
      httpPort,
    };
    const files = { ...await issue(own, ["127.0.0.1"]), own: own.cert, config: JSON.stringify({ pebble }) };
    for (const [file, text] of Object.entries(files)) await Deno.writeTextFile(`${folder}/${file}`, text);
    await using servers = new AsyncDisposableStack();
    const off = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="];
    servers.use(
      spawn("pebble-challtestsrv", `-dns01=127.0.0.1:${dns}`, `-management=127.0.0.1:${dnsControl}`, ...off),
    );
    servers.use(spawn("pebble", "-strict", `-config=${folder}/config`, `-dnsserver=127.0.0.1:${dns}`));
    for (const port of [acme, management, dnsControl]) {
      await until(
        "Pebble listens",
        () => Deno.connect({ hostname: "127.0.0.1", port }).then((conn) => (conn.close(), true), () => false),
        30_000,
      );
    }
    await Deno.writeTextFile(
      `${folder}/root`,
      await trusting(own.cert, `https://127.0.0.1:${management}/roots/0`),
    );
    const start = (challenge: number) =>
      HttpRig.start({
        data: "folder",
        env: { ...QUICK, DENO_CERT: `${folder}/own`, NO_PROXY: "127.0.0.1" },
        httpOptions:
          `,acme=https://127.0.0.1:${acme}/dir,name=files.test,name=dav.test,email=a@files.test,challenge=${challenge}`,
      });
    {
      await using unreached = await start(freePort());
      await until(
        "the failure is reported",
        () => /No certificate for files.test.*refused/.test(unreached.node.stderr),
        30_000,
      );
      assert.match(
        JSON.stringify(await unreached.node.status()),
        /"httpTrouble":"No certificate.*challenge=PORT/,
      );
      await assert.rejects(fetch(`http://127.0.0.1:${unreached.port}/`), "nothing is served in the clear");
    }

    await using rig = await start(httpPort);
    const serves = () =>
      until(
        "it serves",
        async () => (await curl(rig, "dav.test", `${folder}/root`)).includes('"pid"'),
        15_000,
      );
    await serves();
    const kept = `${rig.node.home}/http/acme`;
    const file = `${kept}/${[...Deno.readDirSync(kept)].find(({ name }) => name !== "account.json")!.name}`;
    const first = JSON.parse(await Deno.readTextFile(file));
    assert.ok(first.renewalMs > Date.now());
    const age = () =>
      Deno.writeTextFile(file, JSON.stringify({ ...first, renewalMs: 0 })).then(() => rig.restart());
    await age();
    await until(
      "it is renewed",
      async () => JSON.parse(await Deno.readTextFile(file)).cert !== first.cert,
      30_000,
    );
    await serves();
    await servers.disposeAsync();
    await age();
    await serves();
    await until("the failure is reported", () => rig.node.stderr.includes("No certificate"));
  }));

/** What curl prints, errors included. `host` is taken for 127.0.0.1. */
async function curl(
  { port, token }: HttpRig,
  host: string,
  root: string,
  path = `${FILES}/status.json`,
): Promise<string> {
  const args = ["-sS", "-m30", "--stderr", "-", "--noproxy", "*", "--cacert", root, "--oauth2-bearer", token];
  args.push("--resolve", `${host}:${port}:127.0.0.1`, `https://${host}:${port}${path}`);
  return new TextDecoder().decode((await new Deno.Command("/usr/bin/curl", { args }).output()).stdout);
}

async function trusting(root: string, url: string): Promise<string> {
  using client = Deno.createHttpClient({ caCerts: [root] });
  return await (await fetch(url, { client, signal: AbortSignal.timeout(30_000) })).text();
}

function spawn(command: string, ...args: string[]): AsyncDisposable {
  // Pebble rejects so many nonces in a hundred, and a client has to try again.
  const env = { PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "20" };
  const child = new Deno.Command(command, { args, env, stdout: "null", stderr: "null" }).spawn();
  return {
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await child.status;
    },
  };
}
