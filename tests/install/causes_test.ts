/** A first start that cannot work names the cause. Mocks stand for the machine's programs. */
import assert from "node:assert/strict";
import { pinned } from "../../cli/pins.ts";
import { run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { BASIC_TOOLS, stubProgram } from "./stub_program.ts";

const NO_DENO = { LUX9_DENO: "" };
const failing = (text: string): string => `echo '${text}' >&2; exit 1`;

/** The cause, the program that is mocked, its script, and the message. */
const CAUSES: readonly (readonly [string, string, string, RegExp])[] = [
  ["musl", "ldd", failing("musl libc (x86_64)"), /has musl.*container/],
  ["32-bit programs", "getconf", "echo 32", /32-bit programs.*install a 64-bit system/],
  ["a 32-bit kernel", "uname", "echo Linux armv7l", /32-bit system.*install a 64-bit system/],
  ["an old glibc", "getconf", "echo glibc 2.17", /glibc 2.17.*2.27 or later/],
  ["an older Deno", "deno", "echo 2.1.4 /opt/deno", /is Deno 2.1.4, so it is not used.*deno upgrade/],
  ["a broken npm", "npm", failing("SyntaxError: Unexpected token"), /SyntaxError.*repair it/s],
  ["a mirror without Deno", "npm", failing("npm ERR! code E404"), /does not offer this version/],
  ["a wrong clock", "npm", failing("npm ERR! code CERT_NOT_YET_VALID"), /set the clock/],
  [
    "a refused login",
    "npm",
    failing("E401 http://me:s@cret@mirror/x?key=secret http://me:se/cret@mirror/"),
    /\*@mirror\/x.*check the credentials/s,
  ],
];

for (const [cause, tool, script, message] of CAUSES) {
  Deno.test(`the first start names ${cause}`, () =>
    inFolder(async (folder) => {
      const program = await stubProgram(folder);
      await program.mock(tool, script);
      const { code, stderr } = await program.start(NO_DENO);
      assert.equal(code, 1);
      assert.match(stderr, message);
      assert.doesNotMatch(stderr, /needs the network|cret/);
    }));
}

Deno.test("a bundle on NixOS names the loader, and takes the system's Deno once there is one", () =>
  inFolder(async (folder) => {
    const program = await stubProgram(folder);
    const packed = `${folder}/.lux9/deno-${pinned("DENO_VERSION")}`;
    await program.mock("deno", failing("NixOS cannot run dynamically linked executables"));
    await Deno.mkdir(packed, { recursive: true });
    await Deno.rename(`${folder}/bin/deno`, `${packed}/deno`);
    assert.match((await program.start(NO_DENO)).stderr, /like NixOS.*LUX9_DENO.*nix-ld/);
    await Deno.symlink(Deno.execPath(), `${folder}/bin/deno`);
    assert.equal((await program.start(NO_DENO)).stdout, "it runs\n");
  }));

interopTest(
  "the first start names a noexec disk",
  MOUNTS.isThere() ? undefined : MOUNTS.reason,
  () =>
    inFolder(async (folder) => {
      await stubProgram(folder);
      const script = `mkdir .lux9; mount -t tmpfs -o noexec none .lux9
      for deno in '' "$0"; do env -i PATH="$PWD/bin" PIP_NO_INDEX=1 LUX9_DENO="$deno" ./lux9; done`;
      const { stderr } = await run("unshare", ["--mount", "sh", "-c", script, Deno.execPath()], {
        cwd: folder,
      });
      assert.match(stderr, /^lux9: programs cannot run from .*noexec.*another disk/);
      assert.match(stderr, /translators are off: .*noexec/);
    }),
);

interopTest(
  "the launcher works with BusyBox's shell and tools",
  which("busybox") ? undefined : "needs busybox",
  () =>
    inFolder(async (folder) => {
      const program = await stubProgram(folder);
      for (const tool of BASIC_TOOLS) await program.mock(tool, `exec ${which("busybox")} ${tool} "$@"`);
      const launcher = await Deno.readTextFile(`${folder}/lux9`);
      await Deno.writeTextFile(`${folder}/lux9`, launcher.replace("/bin/sh", `${which("busybox")} sh`));
      assert.match((await program.start({ LUX9_WASMTIME: "none" })).stderr, /^lux9: installing npm.*\n$/);
      assert.deepEqual(await program.start({ LUX9_WASMTIME: "none" }), {
        code: 0,
        stdout: "it runs\n",
        stderr: "",
      });
    }),
);
