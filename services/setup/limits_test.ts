import assert from "node:assert/strict";
import { disksAmong } from "./machine_folders.ts";
import type { Line } from "./messages.ts";
import { addLine } from "./node_setup.ts";

Deno.test("a job says once that it leaves out messages", () => {
  const lines: Line[] = [];
  for (let i = 1; i <= 300; i++) addLine(lines, { level: "note", text: `${i}` }, i === 300);
  assert.match(lines.slice(199).map(({ text }) => text).join("|"), /^200\|Only the first 200 [^|]*\|300$/);
});

Deno.test("the picker learns that there are more disks than shortcuts", () => {
  const disks = Array.from({ length: 20 }, (_, i) => `/mnt/${i}`);
  assert.deepEqual(disksAmong([...disks, "/proc"]), { disks });
  assert.deepEqual(disksAmong([...disks, "/mnt/last"]), { disks, moreDisks: true });
});
