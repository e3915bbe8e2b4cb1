import assert from "node:assert/strict";
import { abi } from "./abi.ts";
import type { Fields, Struct } from "./struct.ts";

const SAMPLES = { u16: 0xfff0, u32: 0xffff_fff0, i32: -100, u64: 2 ** 53 - 100, i64: -(2 ** 40) };

Deno.test("every struct reads what was written to it, and leaves absent fields as they are", () => {
  for (const [name, struct] of Object.entries<Struct<Fields>>(abi)) {
    const view = new DataView(new ArrayBuffer(8 + struct.bytes));
    const values = Object.fromEntries(
      struct.fields.map((
        { name, type },
        i,
      ) => [name, type === "bits64" ? 2n ** 64n - 1n : SAMPLES[type] - i]),
    );
    struct.write(view, 8, values as never);
    struct.write(view, 8, {});
    assert.deepEqual(struct.read(view, 8), values, name);
  }
});
