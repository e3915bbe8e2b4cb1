import assert from "node:assert/strict";
import { secretOf } from "./testing/fixture.ts";
import { recoverySigner, recoveryText } from "./recovery_key.ts";

const TEXT = recoveryText(secretOf("paper"));
const { key } = recoverySigner(TEXT);

Deno.test("recoverySigner: takes the key however it is typed", () => {
  assert.match(TEXT, /^(?:[0-9A-HJKMNP-TV-Z]{5}-){6}[0-9A-HJKMNP-TV-Z]{5}$/);
  const typed = [
    TEXT.toLowerCase(),
    TEXT.replaceAll("-", " "),
    TEXT.replaceAll("-", ""),
    `  ${TEXT}\n`,
    TEXT.replaceAll("0", "O").replaceAll("1", "l"),
  ];
  for (const text of typed) assert.equal(recoverySigner(text).key, key, text);
  assert.notEqual(recoverySigner(recoveryText(secretOf("other"))).key, key);
});

Deno.test("recoverySigner: names the group that is mistyped", () => {
  for (let at = 0; at < TEXT.length; at++) {
    if (TEXT[at] === "-") continue;
    const group = Math.floor(at / 6) + 1;
    for (const digit of "0123456789ABCDEFGHJKMNPQRSTVWXYZU") {
      if (digit === TEXT[at]) continue;
      const typed = TEXT.slice(0, at) + digit + TEXT.slice(at + 1);
      assert.throws(() => recoverySigner(typed), { message: new RegExp(`^Group ${group} `) }, typed);
    }
    const next = TEXT[at + 1];
    if (next === undefined || next === "-" || next === TEXT[at]) continue;
    const swapped = TEXT.slice(0, at) + next + TEXT[at] + TEXT.slice(at + 2);
    assert.throws(() => recoverySigner(swapped), { message: new RegExp(`^Group ${group} `) }, swapped);
  }
  const groups = TEXT.split("-");
  assert.throws(() => recoverySigner([groups[1], groups[0], ...groups.slice(2)].join("-")), {
    code: "EINVAL",
  });
  assert.throws(() => recoverySigner(TEXT.slice(0, 30)), { message: /35 characters, and not 25/ });
});
