/** A machine with an older Deno ends up running the pinned one. A script stands for that, in a mock of the npm registry. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { pinned } from "../../cli/pins.ts";
import { mustRun } from "../interop/command.ts";
import { inFolder } from "../support/lux9_command.ts";
import { DENO_PACKAGE } from "./fresh_program.ts";
import { type StubProgram, stubProgram } from "./stub_program.ts";

const VERSION = pinned("DENO_VERSION");
const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };
const OFFLINE = { LUX9_DENO: "", LUX9_WASMTIME: "none" };

/** A Deno that prints `name` before it runs the program. */
const denoNamed = (name: string): string =>
  `#!/bin/sh\ncase $* in *cli/main.ts*) echo ${name} ;; esac\nexec '${Deno.execPath()}' "$@"\n`;

/** The launcher pins `denoNamed("pinned")`, and the Deno on PATH claims to be that of Lux9 0.7.0. */
async function withOlderDeno(folder: string): Promise<StubProgram> {
  const program = await stubProgram(folder);
  const hash = createHash("sha256").update(denoNamed("pinned")).digest("hex");
  await editLauncher(folder, pinned(`DENO_SHA256_${Deno.build.arch}`), hash);
  await program.mock("deno", `echo 2.9.6 '${Deno.execPath()}'`);
  return program;
}

async function editLauncher(folder: string, before: string, after: string): Promise<void> {
  const launcher = await Deno.readTextFile(`${folder}/lux9`);
  await Deno.writeTextFile(`${folder}/lux9`, launcher.replace(before, after));
}

/** Offers `deno` as the pinned version, and names itself in the folder's .npmrc. */
async function serveRegistry(folder: string, deno: string): Promise<Deno.HttpServer> {
  await Deno.mkdir(`${folder}/package`);
  await Deno.writeTextFile(`${folder}/package/deno`, deno);
  const manifest = JSON.stringify({ name: DENO_PACKAGE, version: VERSION });
  await Deno.writeTextFile(`${folder}/package/package.json`, manifest);
  await mustRun("tar", ["-czf", "deno.tgz", "package"], { cwd: folder });
  const tarball = await Deno.readFile(`${folder}/deno.tgz`);
  const registry = Deno.serve(
    LOOPBACK,
    ({ url }) => url.endsWith(`-${VERSION}.tgz`) ? new Response(tarball) : new Response("", { status: 404 }),
  );
  await Deno.writeTextFile(`${folder}/.npmrc`, `registry=http://127.0.0.1:${registry.addr.port}/\n`);
  return registry;
}

Deno.test("an older Deno on PATH only downloads the pinned one", () =>
  inFolder(async (folder) => {
    const program = await withOlderDeno(folder);
    await using _registry = await serveRegistry(folder, denoNamed("pinned"));
    const { stdout, stderr } = await program.start(OFFLINE);
    assert.equal(stdout, "pinned\nit runs\n", stderr);
    await Deno.remove(`${folder}/cli/launcher/install.sh`);
    const later = await program.start(OFFLINE);
    assert.deepEqual(later, { code: 0, stdout, stderr: "" }, "a later start needs no installer");
  }));

Deno.test("a Deno with another hash is neither run nor kept", () =>
  inFolder(async (folder) => {
    const program = await withOlderDeno(folder);
    await using _registry = await serveRegistry(folder, `#!/bin/sh\n: >'${folder}/ran'\n`);
    const { code, stderr } = await program.start(OFFLINE);
    assert.equal(code, 1);
    assert.match(stderr, /is not the file that this launcher expects.*check the mirror/s);
    assert.throws(() => Deno.statSync(`${folder}/ran`), Deno.errors.NotFound);
    assert.deepEqual(Array.from(Deno.readDirSync(`${folder}/.lux9`), ({ name }) => name), ["deno-dir"]);
  }));

Deno.test("a checkout leaves its Deno when the pin is raised", () =>
  inFolder(async (folder) => {
    const program = await stubProgram(folder);
    for (const version of ["2.9.6", VERSION]) {
      await Deno.mkdir(`${folder}/.lux9/deno-${version}`, { recursive: true });
      await Deno.writeTextFile(`${folder}/.lux9/deno-${version}/deno`, denoNamed(version), { mode: 0o755 });
    }
    await editLauncher(folder, `DENO_VERSION=${VERSION}`, "DENO_VERSION=2.9.6");
    assert.equal((await program.start(OFFLINE)).stdout, "2.9.6\nit runs\n");
    await editLauncher(folder, "DENO_VERSION=2.9.6", `DENO_VERSION=${VERSION}`);
    assert.equal((await program.start(OFFLINE)).stdout, `${VERSION}\nit runs\n`);
  }));

Deno.test("a first start without the installer names the missing file", () =>
  inFolder(async (folder) => {
    const program = await stubProgram(folder);
    await Deno.remove(`${folder}/cli/launcher/install.sh`);
    assert.match((await program.start()).stderr, /^lux9: .*install\.sh is missing; install Lux9 again\n$/);
  }));
