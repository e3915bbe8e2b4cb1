/** `./lux9 task suite aarch64 [PATH…]` runs tests with aarch64's Deno and wasmtime, under QEMU's user emulation. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { findTool } from "../../cli/base/system_tools.ts";
import { runtimeFor } from "../../cli/machine/runtime.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";

/** Tests of code that calls libc or wasmtime. Those with deadlines or other users cannot pass in this emulation. */
const TESTS = [
  "9p/server/eager/descriptor_test.ts",
  "os/libc/libc_test.ts",
  "servers/host/operations/data_test.ts",
  "servers/host/operations/listing_test.ts",
  "servers/host/operations/names_test.ts",
  "state/disk/disk_test.ts",
  "tests/install/native_slow_test.ts",
];
const LIBRARIES = "/usr/aarch64-linux-gnu";
const FOLDER = join(PROGRAM_ROOT, ".lux9/aarch64");

/**
 * Deno starts other Denos, so the kernel has to know the emulator. Since Linux 6.7 a user namespace has a binfmt_misc of its
 * own, and the machine's stays as it is. The bytes are e_type and e_machine of an ELF header.
 */
const EMULATED = String.raw`
mount -t binfmt_misc lux9 /proc/sys/fs/binfmt_misc || { echo 'This needs Linux 6.7 or later' >&2; exit 1; }
printf %s ':aarch64:M:16:\x02\x00\xb7\x00:\xfe\xff\xff\xff:'"$1:" >/proc/sys/fs/binfmt_misc/register
shift
exec unshare --map-user=1 --map-group=1 "$@"`;

const qemu = findTool("qemu-aarch64");
if (qemu === undefined || !existsSync(`${LIBRARIES}/lib/libgcc_s.so.1`)) {
  console.error("This needs Debian's packages qemu-user, libc6-arm64-cross and libgcc-s1-arm64-cross");
  Deno.exit(1);
}
const { deno, wasmtime } = await runtimeFor("aarch64", FOLDER);
const test = [deno, "test", "-A", "--no-check", ...Deno.args.length > 0 ? Deno.args : TESTS];
const { code } = await new Deno.Command("unshare", {
  args: ["--map-root-user", "--mount", "sh", "-ec", EMULATED, "sh", qemu, ...test],
  // The default processor has pointer authentication, which is very slow to emulate.
  env: { QEMU_LD_PREFIX: LIBRARIES, QEMU_CPU: "cortex-a72", LUX9_WASMTIME_INSTALLED: wasmtime },
}).spawn().status;
Deno.exit(code);
