import assert from "node:assert/strict";
import { dropSetid } from "./setid.ts";

/** The mode that a file has on its server after a write through a mount that has cached `cachedMode`. */
async function modeAfterWrite(mode, cachedMode = mode) {
  let isInvalidated = false;
  const before = mode;
  const fs = {
    getattr: () => ({ mode }),
    through: (_inode, _file, act) => act(),
    server: { setattr: (_node, change) => mode = change.mode },
    device: { invalidateAttributes: () => isInvalidated = true },
  };
  await dropSetid(fs, { attr: { mode: cachedMode } }, undefined, {});
  assert.equal(isInvalidated, mode !== before, "The kernel hears of each change");
  return mode;
}

Deno.test("a write ends setuid, and setgid if the group may execute the file", async () => {
  const rows = [
    [0o4755, 0o755],
    [0o2750, 0o750],
    [0o7711, 0o1711],
    [0o6745, 0o2745],
    [0o2644, 0o2644],
    [0o755, 0o755],
  ];
  for (const [before, after] of rows) assert.equal(await modeAfterWrite(before), after, before.toString(8));
});

Deno.test("ending setuid does not undo another client's chmod", async () => {
  assert.equal(await modeAfterWrite(0o4700, 0o4755), 0o700);
  assert.equal(await modeAfterWrite(0o600, 0o4755), 0o600);
});
