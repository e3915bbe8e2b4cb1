import assert from "node:assert/strict";
import { NineError } from "../9p/mod.ts";
import { passing } from "./members.ts";

/** The indexes of the members of a union that pass, where each answers with an errno or with "ok". */
async function passed(answers, isAsync, skipsAway = false) {
  const members = answers.map((answer, index) => ({
    answer,
    index,
    mount: { root: {}, point: { members: [] }, skipsAway },
  }));
  const ask = ({ answer, index }) => {
    if (answer !== "ok") throw new NineError(answer, `Member ${index}`);
  };
  const found = await passing(members, isAsync ? (member) => Promise.resolve(member).then(ask) : ask);
  return found.map(({ index }) => index);
}

Deno.test("a union shows only the members that let the user in, and refuses if none does", async () => {
  for (const isAsync of [false, true]) {
    assert.deepEqual(await passed(["ok"], isAsync), [0]);
    assert.deepEqual(await passed(["EACCES", "ok", "EACCES", "ok"], isAsync), [1, 3]);
    for (const answers of [["EACCES"], ["EACCES", "EACCES"]]) {
      await assert.rejects(passed(answers, isAsync), { code: "EACCES", message: "Member 0" });
    }
  }
});

Deno.test("a member that fails is left out of its union only if it is away and may be skipped", async () => {
  for (const isAsync of [false, true]) {
    assert.deepEqual(await passed(["ENOTCONN", "ok"], isAsync, true), [1]);
    await assert.rejects(passed(["ENOTCONN", "ok"], isAsync), { code: "ENOTCONN" });
    await assert.rejects(passed(["ok", "EIO"], isAsync, true), { code: "EIO" });
  }
});
