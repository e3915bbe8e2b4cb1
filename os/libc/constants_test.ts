import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { BY_ARCHITECTURE, OPEN } from "./constants.ts";

/** Debian's places for the kernel's headers: of another architecture, and of the machine's own. */
const headersOf = (arch: string) =>
  [`/usr/${arch}-linux-gnu/include`, `/usr/include/${arch}-linux-gnu`].find((path) =>
    existsSync(`${path}/asm`)
  );

for (const [arch, { open, sys }] of Object.entries(BY_ARCHITECTURE)) {
  const name = `the numbers and struct statfs for ${arch} are those of the kernel's headers`;
  const headers = headersOf(arch);
  const ignore = headers === undefined || !existsSync("/usr/bin/cc");
  if (ignore) console.log(`SKIP ${name}: needs cc, and linux-libc-dev for ${arch}`);
  Deno.test(name, { ignore }, () => {
    const claims = [
      ...Object.entries({ ...OPEN, ...open }).map(([flag, value]) => `O_${flag} == ${value}`),
      ...Object.entries(sys).map(([call, value]) => `__NR_${call} == ${value}`),
      ...["type", "bsize", "blocks", "bfree", "bavail", "files", "ffree", "fsid", "namelen", "frsize"]
        .map((field, i) => `__builtin_offsetof(struct statfs, f_${field}) == ${i * 8}`),
      "sizeof(struct statfs) == 120",
    ];
    const input = [
      ...["fcntl", "unistd", "statfs"].map((header) => `#include <asm/${header}.h>`),
      ...claims.map((claim) => `_Static_assert(${claim}, "${claim}");`),
    ].join("\n");
    const { status, stderr } = spawnSync("/usr/bin/cc", ["-fsyntax-only", `-I${headers}`, "-xc", "-"], {
      input,
      encoding: "utf8",
    });
    assert.equal(status, 0, stderr);
  });
}
