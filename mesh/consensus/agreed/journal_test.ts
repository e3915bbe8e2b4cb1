import assert from "node:assert/strict";
import type { Entry } from "../protocol/mod.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { Journal } from "./journal.ts";

const entry = (secret: string): Entry => ({ kind: "key", secret, beganEra: false });

async function read(path: string): Promise<string> {
  const journal = new Journal(path);
  const { entries } = await journal.read();
  journal.close();
  return entries.map((one) => one.kind === "key" ? one.secret : one.kind).join();
}

Deno.test("Journal: a write counts whole or not at all; a copy and a damaged file know that they have forgotten", () =>
  inFolder(async (folder) => {
    const path = `${folder}/journal`;
    const journal = new Journal(path);
    await journal.replace([entry("a")]);
    const first = Deno.statSync(path).size;
    await journal.append([entry("b"), entry("ü")]);
    journal.close();
    assert.equal(await read(path), "a,b,ü");
    const bytes = Deno.readFileSync(path);
    Deno.writeFileSync(`${folder}/copy`, bytes);
    assert.equal(await read(`${folder}/copy`), "a,b,ü,forgotten");
    for (let at = first; at < bytes.length - 1; at += 3) {
      Deno.writeFileSync(path, bytes.subarray(0, at));
      assert.equal(await read(path), "a");
      Deno.writeFileSync(path, bytes.with(at, bytes[at] ^ 1));
      assert.equal(await read(path), "a,forgotten");
    }
    Deno.writeTextFileSync(path, "lux9 agreed 2 0 0\n");
    await assert.rejects(read(path), { code: "EINVAL" });
  }));
