import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { pythonModule } from "../../script/mod.ts";
import { findLibrary } from "../../wasmtime/mod.ts";
import { command, engineTest, source, testEngine } from "../testing/fixture.ts";
import type { CompileOrder } from "./compile_process.ts";

engineTest({
  name: "a full disk is no crash of the compiler, which would count against the module",
  fn() {
    const { hash, bytes } = command("");
    const order: CompileOrder = {
      library: findLibrary(),
      metered: false,
      hash,
      module: { length: bytes.length },
      bytesMax: bytes.length,
      into: "/dev/full",
      cpuSeconds: 60,
      dataBytes: 3 * 1024 ** 3,
    };
    const program = fileURLToPath(new URL("./compile_process.ts", import.meta.url));
    const { stdout } = spawnSync(Deno.execPath(), ["run", "-A", program, JSON.stringify(order)], {
      input: bytes,
      encoding: "utf8",
    });
    assert.match(stdout, /"disk full".*No space left/);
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
