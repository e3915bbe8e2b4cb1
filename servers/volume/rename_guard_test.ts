import assert from "node:assert/strict";
import { checkGuard, guardRename } from "./rename_guard.ts";

const file = (ino, version) => ({ inode: { ino, version } });

/** An upload that is to replace `target`, which is named "f". */
function guarded(target, name = ".lux9-0123abcd") {
  const part = { name, parent: { pathTo: (name) => `/${name}` } };
  guardRename({ child: () => target }, part, "f");
  return part;
}

Deno.test("a guarded upload replaces only the very version that its client saw", () => {
  const states = [undefined, file(1, 1), file(1, 2), file(2, 1)];
  for (const seen of states) {
    for (const now of states) {
      const rename = () => checkGuard(guarded(seen), "f", now);
      if (seen === now) rename();
      else assert.throws(rename, { code: "ESTALE" });
    }
  }
});

Deno.test("a guard holds for one rename to its name, and only an upload can have one", () => {
  const part = guarded(file(1, 1));
  assert.throws(() => checkGuard(part, "f", undefined), { code: "ESTALE" });
  checkGuard(part, "f", undefined);
  checkGuard(guarded(file(1, 1)), "f.conflict", undefined);
  assert.throws(() => guarded(undefined, "notes.txt"), { code: "ENODATA" });
});
