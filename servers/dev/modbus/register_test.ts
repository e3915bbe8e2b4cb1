import assert from "node:assert/strict";
import { dataOf, type Register, textOf } from "./register.ts";

Deno.test("textOf and dataOf turn values into each other", () => {
  const rows: [Register, string, string][] = [
    [{}, "ffff", "65535"],
    [{ type: "i16", scale: 0.1, unit: "°C" }, "ff85", "-12.3 °C"],
    [{ scale: 0.1, unit: "V" }, "08fd", "230.1 V"],
    [{ type: "u32" }, "00010002", "65538"],
    [{ type: "i32", words: "little" }, "fffeffff", "-2"],
    [{ type: "u64" }, "ffffffffffffffff", "18446744073709551615"],
    [{ type: "i64", words: "little" }, "0001000000008000", "-9223372036854775807"],
    [{ type: "f32" }, "4366199a", "230.1"],
    [{ type: "f32", scale: 1000, words: "little" }, "199a4366", "230100"],
    [{ type: "f64" }, "3fd3333333333334", "0.30000000000000004"],
    [{ coil: 0 }, "01", "1"],
  ];
  for (const [register, hex, text] of rows) {
    assert.equal(textOf(register, Uint8Array.fromHex(hex)), text);
    assert.equal(dataOf(register, `${text}\n`).toHex(), hex);
  }
});

Deno.test("dataOf refuses a value that would not arrive as it was written", () => {
  const rows: [Register, string, string][] = [
    [{}, "", "EINVAL"],
    [{}, "0x10", "EINVAL"],
    [{}, "1.5", "EINVAL"],
    [{}, "1\n2", "EINVAL"],
    [{ unit: "W" }, "2 kW", "EINVAL"],
    [{ scale: 0.1 }, "1.25", "EINVAL"],
    [{ coil: 0 }, "2", "EINVAL"],
    [{}, "-1", "ERANGE"],
    [{}, "65536", "ERANGE"],
    [{ type: "i16" }, "32768", "ERANGE"],
    [{ type: "u64" }, "1e19", "ERANGE"],
    [{ type: "f32" }, "1e39", "ERANGE"],
    [{ min: 10 }, "9", "ERANGE"],
    [{ max: 10 }, "11", "ERANGE"],
  ];
  for (const [register, text, code] of rows) assert.throws(() => dataOf(register, text), { code }, text);
});
