import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { NineError } from "../../../os/mod.ts";
import { mutations, SEED } from "./inputs.ts";
import { ALL_PARSERS } from "./all.ts";

for (const [name, { samples, run, count = 300 }] of ALL_PARSERS) {
  Deno.test(`${name}: a mutated input is read or refused`, async () => {
    let read = 0;
    for (const input of [...samples.map((sample) => Buffer.from(sample)), ...mutations(samples, count)]) {
      try {
        await run(input);
        read++;
      } catch (cause) {
        if (cause instanceof NineError) continue;
        throw new Error(`Seed ${SEED}: ${JSON.stringify(input.toString("latin1"))}`, { cause });
      }
    }
    assert.ok(read > 0, "all inputs were refused, so the samples are not valid");
  });
}
