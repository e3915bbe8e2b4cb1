/**
 * `./lux9 task bundle [FOLDER]` writes lux9-VERSION-linux-ARCH.tar.gz there, and prints its path. The archive has the
 * files of the npm package, and Deno. It starts without npm, pip or a network.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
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

const listing = execFileSync("npm", ["pack", "--dry-run", "--json"], {
  cwd: PROGRAM_ROOT,
  encoding: "utf8",
  maxBuffer: 64 << 20,
});
const files: { path: string }[] = JSON.parse(listing)[0].files;
Deno.mkdirSync(dirname(archive), { recursive: true });
const stage = Deno.makeTempDirSync({ prefix: "lux9-bundle-" });
try {
  for (const { path } of files) add(join(PROGRAM_ROOT, path), path);
  add(Deno.execPath(), `.lux9/deno-${pinned("DENO_VERSION")}/deno`);
  const forEverybody = ["--owner=0", "--group=0", "--mode=u+w,go-w,a+rX"];
  execFileSync("tar", ["-czf", archive, "--sort=name", ...forEverybody, "-C", stage, "lux9"]);
  console.log(archive);
} finally {
  Deno.removeSync(stage, { recursive: true });
}

function add(source: string, path: string): void {
  const target = join(stage, "lux9", path);
  Deno.mkdirSync(dirname(target), { recursive: true });
  Deno.copyFileSync(source, target);
}
