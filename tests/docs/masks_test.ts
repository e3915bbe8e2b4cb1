import assert from "node:assert/strict";
import { matches } from "./masks.ts";

Deno.test("matches: a value that varies matches another of its kind", () => {
  for (
    const [shown, printed] of [
      ["at 2026-03-01T10:00:00Z, in 12 ms", "at 2027-01-02T11:22:33Z, in 1.5 s"],
      ["/home/ada/notes  ada  3f9a01bc", "/tmp/a1/work/notes    root  12345678"],
      ["lux9 join lux9aqx4…7dm", `lux9 join lux9a${"b".repeat(120)}`],
      ["http://127.0.0.1:8080/", "http://127.0.0.1:41234/"],
      ["AB3DE-FGH1J-KM2PQ-RST4V", "00000-11111-ZZZZZ-YYYYY"],
      ["first\n…\nlast", "first\na\nb\nlast"],
    ]
  ) assert.ok(matches(shown, printed), shown);
});

Deno.test("matches: words, counts and file names must be equal", () => {
  for (
    const [shown, printed] of [
      ["3 files", "4 files"],
      ["1048576 bytes", "1048577 bytes"],
      ["/home/ada/notes", "/tmp/a1/photos"],
      ["synced 2026-03-01", "synced never"],
      ["kept for 30 days", "kept for 2 days"],
      ["done\n", "done\nerror\n"],
    ]
  ) assert.ok(!matches(shown, printed), shown);
});
