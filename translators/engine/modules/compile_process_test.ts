import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { pythonModule } from "../../script/mod.ts";
import { findLibrary } from "../../wasmtime/mod.ts";
import { command, engineTest, source, testEngine } from "../testing/fixture.ts";
import type { CompileOrder } from "./compile_process.ts";

/** What the process prints for an empty command. Its disk is full. */
function compileWith(more: Partial<CompileOrder>): string {
  const { hash, bytes } = command("");
  const order: CompileOrder = {
    library: findLibrary(),
    metered: false,
    hash,
    module: { length: bytes.length },
    bytesMax: bytes.length,
    codeBytesMax: 1024 ** 2,
    into: "/dev/full",
    cpuSeconds: 60,
    dataBytes: 3 * 1024 ** 3,
    ...more,
  };
  const program = fileURLToPath(new URL("./compile_process.ts", import.meta.url));
  return spawnSync(Deno.execPath(), ["run", "-A", program, JSON.stringify(order)], {
    input: bytes,
    encoding: "utf8",
  }).stdout;
}

engineTest({
  name: "a full disk is no crash of the compiler, which would count against the module",
  fn() {
    assert.match(compileWith({}), /"disk full".*No space left/);
  },
});

engineTest({
  name: "too much machine code is refused before it is stored",
  fn() {
    assert.match(compileWith({ codeBytesMax: 100 }), /"invalid".*compiles to \d+ bytes; the limit is 100"/);
  },
});

engineTest({
  name: "an interpreter that unpacks to too much is refused with the limit and the remedy",
  async fn() {
    await using test = testEngine();
    const mebibyte = gzipSync(new Uint8Array(1024 ** 2));
    const interpreter = Buffer.concat(Array(129).fill(mebibyte));
    const bytes = pythonModule({ main: "", types: {}, sources: [] }, interpreter, new Uint8Array(0));
    const { failure } = await test.engine.run(test.request({ bytes, hash: source(interpreter).hash }));
    assert.match(failure!.error.message, /interpreter.*134217728 bytes.*lux9 translator build/);
    assert.equal(failure!.reason, "oversized module");
  },
});
