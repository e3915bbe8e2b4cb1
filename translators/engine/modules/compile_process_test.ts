import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { findLibrary } from "../../wasmtime/mod.ts";
import { command, engineTest } from "../testing/fixture.ts";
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
