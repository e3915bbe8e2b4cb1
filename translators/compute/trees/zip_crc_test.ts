import assert from "node:assert/strict";
import { textInput } from "../inputs/input.ts";
import { withZipCrc } from "./zip_crc.ts";

Deno.test("withZipCrc fails the read that completes a corrupt member, in any order", async () => {
  for (const [first, second, last] of [[0, 3, 6], [6, 0, 3]]) {
    const readAll = async (text: string): Promise<number> => {
      const input = withZipCrc(textInput(text, "member", 0), `0 9 9 ${0xcbf43926} 0`);
      for (const offset of [first, second]) await input.read(offset, new Uint8Array(3));
      return await input.read(last, new Uint8Array(3));
    };
    assert.equal(await readAll("123456789"), 3);
    await assert.rejects(readAll("12345678X"), /should be cbf43926/);
  }
});
