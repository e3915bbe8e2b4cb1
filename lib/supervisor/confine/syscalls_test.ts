import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { exists } from "../../../os/mod.ts";
import { NOTIF } from "./broker/notification.ts";
import { CAPABILITY } from "./capabilities.ts";
import { ACCESS } from "./landlock.ts";
import { RLIMIT } from "./limiter.ts";
import { ACTION, ARGUMENT, AUDIT_ARCH } from "./seccomp.ts";
import { HARMLESS, NAMED } from "./syscalls.ts";

const HEADERS = "unistd.h fcntl.h ioctls.h socket.h resource.h".split(" ").map((name) => `asm/${name}`)
  .concat(
    "audit capability fcntl in in6 landlock prctl sched seccomp tcp".split(" ").map((name) =>
      `linux/${name}.h`
    ),
  );

for (const [column, architecture] of (["x86_64", "aarch64"] as const).entries()) {
  const name = `the numbers of confinement for ${architecture} are those of the kernel's headers`;
  const headers = [`/usr/${architecture}-linux-gnu/include`, `/usr/include/${architecture}-linux-gnu`]
    .find((path) => exists(`${path}/asm`));
  const ignore = headers === undefined || !exists("/usr/bin/cc") || !exists("/usr/include/linux/landlock.h");
  if (ignore) console.log(`SKIP ${name}: needs cc, and linux-libc-dev of Linux 6.1 for ${architecture}`);
  Deno.test(name, { ignore }, () => {
    const claim = (symbol: string, value: number) => `_Static_assert(${symbol} == ${value}, "${symbol}");`;
    const claims = (prefix: string, values: object) =>
      Object.entries(values).map(([symbol, value]) => claim(prefix + symbol, value));
    const calls = [
      ...Object.entries(NAMED).map(([call, numbers]) => [call, numbers[column]] as const),
      ...HARMLESS.map((row) => row.split(":")).map((row) => [row[0], Number(row[1 + column])] as const),
    ];
    // Only libc's headers have this one.
    const { MSG_FASTOPEN: _, ...ofKernel } = ARGUMENT;
    const input = [
      ...HEADERS.map((header) => `#include <${header}>`),
      ...calls.map(([call, number]) =>
        Number.isInteger(number)
          ? claim(`__NR_${call}`, number!)
          : `#ifdef __NR_${call}\n#error ${call}\n#endif`
      ),
      // Older headers lack the latest rights.
      ...Object.entries(ACCESS).map(([right, bit]) =>
        `#ifdef LANDLOCK_ACCESS_FS_${right}\n${claim(`LANDLOCK_ACCESS_FS_${right}`, bit)}\n#endif`
      ),
      ...claims("", { ...ofKernel, ...CAPABILITY }),
      ...claims("SECCOMP_RET_", ACTION),
      ...claims("SECCOMP_IOCTL_NOTIF_", NOTIF),
      ...claims("RLIMIT_", RLIMIT),
      claim(`AUDIT_ARCH_${architecture.toUpperCase()}`, AUDIT_ARCH[architecture]),
    ].join("\n");
    const args = ["-fsyntax-only", `-I${headers}`, "-xc", "-"];
    const { status, stderr } = spawnSync("/usr/bin/cc", args, { input, encoding: "utf8" });
    assert.equal(status, 0, stderr);
  });
}
