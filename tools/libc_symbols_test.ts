import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { SYMBOLS } from "../os/libc/symbols.ts";
import { compareVersions, glibcVersions } from "./glibc_versions.ts";
import { sourceFiles } from "./source_files.ts";

/** What the launcher promises, and Deno needs: Debian 10, Ubuntu 18.04 and RHEL 8 have it. */
const GLIBC_MIN = "2.27";

const root = dirname(dirname(fileURLToPath(import.meta.url)));

Deno.test("every function in the table of libc is in the oldest glibc that is supported", () => {
  const since = glibcVersions();
  for (const [key, declared] of Object.entries(SYMBOLS)) {
    const symbol = "name" in declared ? declared.name : key;
    const version = since.get(symbol);
    assert.ok(version !== undefined, `glibc has no ${symbol}`);
    assert.ok(
      compareVersions(version, GLIBC_MIN) <= 0,
      `${symbol} came with glibc ${version}, and ${GLIBC_MIN} is to do: call it by syscall(2)`,
    );
  }
});

Deno.test("no other source file opens a native library: add a row to os/libc/symbols.ts instead", async () => {
  const opening = (await sourceFiles(root))
    .filter((file) =>
      !/_test\.ts$|\/testdata\//.test(file) && /\bdlopen\(/.test(Deno.readTextFileSync(join(root, file)))
    );
  // no_inspector.ts runs before the program is loaded, and so imports nothing. ticker.ts needs librt.
  // initramfs.ts has the text of /init.
  assert.deepEqual(opening.sort(), [
    "cli/machine/initramfs.ts",
    "os/libc/libc.ts",
    "os/no_inspector.ts",
    "tests/conditions/restrict.ts",
    "translators/engine/process/ticker.ts",
    "translators/wasmtime/library.ts",
  ]);
});

Deno.test("glibcVersions tells what came late", () => {
  const since = glibcVersions();
  assert.equal(since.get("openat"), "2.4");
  assert.equal(since.get("statx"), "2.28");
  assert.equal(since.get("getdents64"), "2.30");
  assert.ok(compareVersions("2.4", "2.27") < 0 && compareVersions("2.33", "2.4") > 0);
});
