/** The launcher downloads wasmtime without pip, from a mock of a Python package index. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { pinned } from "../../cli/pins.ts";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { type StubProgram, stubProgram } from "./stub_program.ts";

const { arch } = Deno.build;
const RELEASE = `wasmtime-${pinned("WASMTIME_VERSION")}`;
const WHEEL = `${RELEASE}-py3-none-${pinned(`WASMTIME_PLATFORM_${arch}`)}.whl`;
const LIBRARY = "machine code ".repeat(100);
const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };
const WITH_INDEX = { PIP_NO_INDEX: "" };

/** Writes the wheel into the folder, and returns its bytes. */
async function writeWheel(folder: string, library: string): Promise<Uint8Array<ArrayBuffer>> {
  const script = `mkdir -p wasmtime/linux-${arch} ${RELEASE}.dist-info/licenses
    printf %s "$0" >wasmtime/linux-${arch}/_libwasmtime.so; echo free >${RELEASE}.dist-info/licenses/LICENSE
    zip -qr ${WHEEL} wasmtime ${RELEASE}.dist-info`;
  await mustRun("sh", ["-ec", script, library], { cwd: folder });
  return await Deno.readFile(`${folder}/${WHEEL}`);
}

/** The launcher of this test pins LIBRARY. */
function wheelTest(name: string, body: (program: StubProgram, folder: string) => Promise<void>): void {
  interopTest(name, which("zip") ? undefined : "needs zip", () =>
    inFolder(async (folder) => {
      const program = await stubProgram(folder);
      const launcher = await Deno.readTextFile(`${folder}/lux9`);
      const hash = createHash("sha256").update(LIBRARY).digest("hex");
      await Deno.writeTextFile(`${folder}/lux9`, launcher.replace(pinned(`WASMTIME_SHA256_${arch}`), hash));
      await body(program, folder);
    }));
}

wheelTest(
  "wasmtime comes once from the index of pip.conf, whose login no other server gets",
  async (program, folder) => {
    const wheel = await writeWheel(folder, LIBRARY);
    const logins: (string | null)[] = [];
    await using storage = Deno.serve(LOOPBACK, ({ headers }) => {
      logins.push(headers.get("authorization"));
      return new Response(wheel);
    });
    await using index = Deno.serve(LOOPBACK, ({ url, headers }) => {
      if (headers.get("authorization") !== `Basic ${btoa("me:s@cret")}`) {
        return new Response("", { status: 401 });
      }
      if (url.endsWith("/simple/wasmtime/")) return new Response(`<a href="../../${WHEEL}#sha256=0">x</a>`);
      return Response.redirect(`http://127.0.0.1:${storage.addr.port}/`);
    });
    await Deno.mkdir(`${folder}/.pip`);
    const configure = (password: string) =>
      Deno.writeTextFile(
        `${folder}/.pip/pip.conf`,
        `[global]\nindex-url = http://me:${password}@127.0.0.1:${index.addr.port}/simple`,
      );
    await configure("old-secret");
    const { stderr } = await program.start(WITH_INDEX, "wasmtime");
    assert.match(stderr, /check the credentials.*status 401/s);
    assert.doesNotMatch(stderr, /cret/);
    await configure("s%40cret");
    assert.match((await program.start(WITH_INDEX)).stderr, /^lux9: installing wasmtime .*\n$/);
    assert.deepEqual(await program.start(WITH_INDEX), { code: 0, stdout: "it runs\n", stderr: "" });
    assert.deepEqual(logins, [null]);
    assert.equal(await Deno.readTextFile(`${folder}/.lux9/${RELEASE}/LICENSE`), "free\n");
  },
);

wheelTest("wasmtime comes through npm's proxy", async (program, folder) => {
  const wheel = await writeWheel(folder, LIBRARY);
  await using index = Deno.serve(LOOPBACK, () => new Response("", { status: 403 }));
  await using proxy = Deno.serve(
    LOOPBACK,
    ({ url }) => new Response(url.endsWith(WHEEL) ? wheel : `<a href='${WHEEL}'>x</a>`),
  );
  await Deno.writeTextFile(`${folder}/.npmrc`, `proxy=http://127.0.0.1:${proxy.addr.port}`);
  const { stderr } = await program.start({
    ...WITH_INDEX,
    PIP_INDEX_URL: `http://127.0.0.1:${index.addr.port}`,
  }, "wasmtime");
  assert.match(stderr, /translators run with/);
});

wheelTest(
  "a wheel with another library, or a truncated one, is refused and leaves nothing",
  async (program, folder) => {
    const install = async () => (await program.start({ PIP_FIND_LINKS: folder }, "wasmtime")).stderr;
    await writeWheel(folder, "other code");
    assert.match(await install(), /is not the file that this launcher expects/);
    await Deno.truncate(`${folder}/${WHEEL}`, 200);
    assert.match(await install(), /check the mirror.*not a whole zip archive/s);
    assert.deepEqual(Array.from(Deno.readDirSync(`${folder}/.lux9`), ({ name }) => name), ["deno-dir"]);
  },
);

Deno.test("lux9 starts without wasmtime, and tries again only when told to", () =>
  inFolder(async (folder) => {
    const program = await stubProgram(folder);
    const first = await program.start();
    assert.equal(first.stdout, "it runs\n");
    assert.match(first.stderr, /translators are off: .* To try again, run lux9 wasmtime\n$/);
    await program.mock("python3", '[ "$1" = -m ] || { echo no network; exit 1; }');
    assert.deepEqual(await program.start(), { code: 0, stdout: "it runs\n", stderr: "" });
    assert.match((await program.start({}, "wasmtime")).stderr, /needs the network.*\n {4}no network\n/s);
  }));
