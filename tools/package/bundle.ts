/**
 * `./lux9 task bundle [FOLDER]` writes lux9-VERSION-linux-ARCH.tar.gz there, and prints its path. The archive has the
 * files of the npm package, and Deno. It starts without npm, pip or a network.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { VERSION } from "../../cli/version.ts";
import { checkPinned, pinned } from "../../cli/pins.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";

const { arch } = Deno.build;
const archive = resolve(
  Deno.env.get("INIT_CWD") ?? ".",
  Deno.args[0] ?? ".",
  `lux9-${VERSION}-linux-${arch}.tar.gz`,
);
const wasmtime = join(PROGRAM_ROOT, `.lux9/wasmtime-${pinned("WASMTIME_VERSION")}/libwasmtime.so`);
if (!existsSync(wasmtime)) throw new Error("A bundle needs wasmtime: run ./lux9 wasmtime");
checkPinned(wasmtime, `WASMTIME_SHA256_${arch}`);
Deno.env.set("LUX9_WASMTIME", wasmtime);

Deno.mkdirSync(dirname(archive), { recursive: true });
const stage = Deno.makeTempDirSync({ prefix: "lux9-bundle-" });
try {
  await copyOwnLux9(join(stage, "lux9"), arch, stage);
  const forEverybody = ["--owner=0", "--group=0", "--mode=u+w,go-w,a+rX"];
  execFileSync("tar", ["-czf", archive, "--sort=name", ...forEverybody, "-C", stage, "lux9"]);
  console.log(archive);
} finally {
  Deno.removeSync(stage, { recursive: true });
}
