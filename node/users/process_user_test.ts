import assert from "node:assert/strict";
import { userInfo } from "node:os";
import process from "node:process";
import { processClaim, processUser } from "./process_user.ts";

Deno.test("processUser: the environment has no say", () => {
  const before = processUser();
  const names = ["USER", "LOGNAME", "HOME"];
  const kept = names.map((name) => Deno.env.get(name));
  try {
    for (const name of names) Deno.env.set(name, "/somebody-else");
    assert.deepEqual(processUser(), before);
    for (const name of names) Deno.env.delete(name);
    assert.deepEqual(processUser(), before);
  } finally {
    names.forEach((name, i) => kept[i] === undefined || Deno.env.set(name, kept[i]));
  }
  assert.equal(before.uid, process.getuid?.());
});

Deno.test("processClaim: a user without a name is claimed by number", () => {
  assert.deepEqual(processClaim({ uid: 12345, name: undefined, home: undefined }), {
    uname: "12345",
    nUname: 12345,
  });
  assert.deepEqual(processClaim({ uid: 1000, name: "ann", home: "/home/ann" }), { uname: "ann" });
});

Deno.test("processUser: agrees with node:os", () => {
  const { uid, name, home } = processUser();
  if (name === undefined) return assert.throws(() => userInfo());
  const expected = userInfo();
  assert.deepEqual([uid, name, home], [expected.uid, expected.username, expected.homedir]);
});
