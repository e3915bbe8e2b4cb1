import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { readUnconfirmed, writeUnconfirmed } from "./unconfirmed.ts";

const STATE = { from: "beta", sinceMs: 5, deniedBy: "alpha" };

Deno.test("a state stays unconfirmed until its mark is removed, also if the mark is damaged", () =>
  inFolder(async (folder) => {
    assert.equal(readUnconfirmed(folder), undefined);
    writeUnconfirmed(folder, STATE);
    assert.deepEqual(readUnconfirmed(folder), STATE);
    for (const text of ["", "{", "null", "{}"]) {
      await Deno.writeTextFile(`${folder}/unconfirmed.json`, text);
      assert.ok(readUnconfirmed(folder), text);
    }
    writeUnconfirmed(folder, undefined);
    assert.equal(readUnconfirmed(folder), undefined);
  }));

Deno.test("marking a volume that was removed does not bring its folder back", () =>
  inFolder((folder) => {
    for (const state of [STATE, undefined]) writeUnconfirmed(`${folder}/removed`, state);
    assert.ok(!existsSync(`${folder}/removed`));
  }));
