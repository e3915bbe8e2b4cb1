import assert from "node:assert/strict";
import { checkListable } from "./xattrs.ts";

Deno.test("checkListable takes names up to the 64 KiB that Linux lists, counted in bytes", () => {
  const names = Array.from({ length: 256 }, (_, i) => `user.${i}`.padEnd(255, "x"));
  checkListable(names.slice(1), names[0]);
  checkListable(names, names[7]);
  assert.throws(() => checkListable(names, "user.a"), { code: "ENOSPC" });
  assert.throws(() => checkListable([], `user.${"ä".repeat(126)}`), { code: "ERANGE" });
});
