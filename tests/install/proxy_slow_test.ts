/** A first start that gets its packages from a mirror, through a proxy. Only the settings of npm or pip name them. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { run, which } from "../interop/command.ts";
import { sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { copyLauncher, stubProgram } from "./stub_program.ts";

const PROGRAM = `cd "$1"; mkdir package
  echo 'import "npm:one@1.0.0"' >cli/main.ts
  echo '{"nodeModulesDir": "none", "imports": {"one": "npm:one@1.0.0"}}' >deno.json
  echo '{"name": "one", "version": "1.0.0"}' >package/package.json
  echo 'console.log("it runs")' >package/index.js
  tar -czf one.tgz package`;
const CERTIFICATES =
  `cd "$1"; new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'
  $new -subj /CN=authority -keyout ca.key -out ca.crt
  $new -subj /CN=mirror -keyout mirror.key -out mirror.crt -CA ca.crt -CAkey ca.key \\
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE`;
const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };
const refusal = () => new Response("", { status: 403 });

/** Puts a program with one package beside the launcher. Returns what answers with that package at `registry`. */
async function writeProgram(folder: string): Promise<(registry: string, request: Request) => Response> {
  await copyLauncher(folder);
  await sh(PROGRAM, folder);
  const tarball = await Deno.readFile(`${folder}/one.tgz`);
  const integrity = `sha512-${createHash("sha512").update(tarball).digest("base64")}`;
  const lock = {
    version: "5",
    specifiers: { "npm:one@1.0.0": "1.0.0" },
    npm: { "one@1.0.0": { integrity } },
    workspace: { dependencies: ["npm:one@1.0.0"] },
  };
  await Deno.writeTextFile(`${folder}/deno.lock`, JSON.stringify(lock));
  return (registry, { url }) => url === `${registry}one/-/one-1.0.0.tgz` ? new Response(tarball) : refusal();
}

async function start(folder: string, registry: string, npmrc: string) {
  await Deno.writeTextFile(`${folder}/.npmrc`, `registry=${registry}\n${npmrc}\n`);
  const env = [
    `PATH=${Deno.env.get("PATH")}`,
    `HOME=${folder}`,
    `LUX9_DENO=${Deno.execPath()}`,
    "LUX9_WASMTIME=none",
  ];
  return await run("env", ["-i", ...env, `${folder}/lux9`], { timeoutMs: 300_000 });
}

interopTest(
  "the first start uses npm's mirror and proxy",
  which("npm") ? undefined : "needs npm",
  () =>
    inFolder(async (folder) => {
      const answer = await writeProgram(folder);
      await using mirror = Deno.serve(LOOPBACK, refusal);
      const registry = `http://127.0.0.1:${mirror.addr.port}/`;
      await using proxy = Deno.serve(LOOPBACK, (request) => answer(registry, request));
      assert.match((await start(folder, registry, "")).stderr, /403.*For a proxy set HTTPS_PROXY/s);
      const { stdout, stderr } = await start(folder, registry, `proxy=http://127.0.0.1:${proxy.addr.port}`);
      assert.equal(stdout, "it runs\n", stderr);
    }),
);

interopTest(
  "the first start trusts the authority that npm has for a mirror, and no other",
  which("npm") && which("openssl") ? undefined : "needs npm and openssl",
  () =>
    inFolder(async (folder) => {
      const answer = await writeProgram(folder);
      await sh(CERTIFICATES, folder);
      const [cert, key] = ["mirror.crt", "mirror.key"].map((name) =>
        Deno.readTextFileSync(`${folder}/${name}`)
      );
      await using mirror = Deno.serve(
        { ...LOOPBACK, cert, key },
        (request) => answer(new URL("/", request.url).href, request),
      );
      const registry = `https://127.0.0.1:${mirror.addr.port}/`;
      assert.match((await start(folder, registry, "")).stderr, /UnknownIssuer.*cafile/s);
      const { stdout, stderr } = await start(folder, registry, `cafile=${folder}/ca.crt`);
      assert.equal(stdout, "it runs\n", stderr);
    }),
);

const BASIC = btoa("me:s3@cret");
/** Each gives the text of a file of settings, for the mirror's host. */
const LOGINS: Record<string, (host: string) => string> = {
  "the registry's URL": (host) => `registry=http://me:s3%40cret@${host}/`,
  "a key for the registry": (host) => `registry=http://${host}\n//${host}/:_auth="${BASIC}"`,
  "the keys of an old npm": (host) => `registry=http://${host}/\nusername=me\n_password=${btoa("s3@cret")}`,
};

for (const [name, npmrc] of Object.entries(LOGINS)) {
  Deno.test(`without npm, the first start logs in by ${name}, and neither prints nor stores the password`, () =>
    inFolder(async (folder) => {
      const program = await stubProgram(folder);
      const answer = await writeProgram(folder);
      let expected = "another";
      await using mirror = Deno.serve(LOOPBACK, (request) => {
        if (request.headers.get("authorization") !== `Basic ${expected}`) return refusal();
        return answer(new URL("/", request.url).href, request);
      });
      const host = `127.0.0.1:${mirror.addr.port}`;
      await Deno.writeTextFile(`${folder}/settings`, npmrc(host));
      const env = { npm_config_userconfig: `${folder}/settings`, LUX9_WASMTIME: "none" };
      const refused = await program.start(env);
      assert.match(refused.stderr, /check the credentials/);
      assert.doesNotMatch(refused.stderr, /cret/);
      expected = BASIC;
      const { stdout, stderr } = await program.start(env);
      assert.equal(stdout, "it runs\n", stderr);
      const record = await Deno.readTextFile(`${folder}/.lux9/deno-dir/npm/lux9-packages`);
      assert.equal(record.split("\n")[1], `http://${host}/`);
    }));
}

for (const setting of ["PIP_CERT", "npm_config_strict_ssl"]) {
  interopTest(
    `the npm packages follow ${setting}`,
    which("openssl") ? undefined : "needs openssl",
    () =>
      inFolder(async (folder) => {
        const program = await stubProgram(folder);
        const answer = await writeProgram(folder);
        await sh(CERTIFICATES, folder);
        const cert = await Deno.readTextFile(`${folder}/mirror.crt`);
        const key = await Deno.readTextFile(`${folder}/mirror.key`);
        await using mirror = Deno.serve(
          { ...LOOPBACK, cert, key },
          (request) => answer(new URL("/", request.url).href, request),
        );
        const { stdout, stderr } = await program.start({
          NPM_CONFIG_REGISTRY: `https://127.0.0.1:${mirror.addr.port}/`,
          [setting]: setting === "PIP_CERT" ? `${folder}/ca.crt` : "false",
        });
        assert.equal(stdout, "it runs\n", stderr);
      }),
  );
}
