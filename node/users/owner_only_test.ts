import assert from "node:assert/strict";
import type { User } from "../../9p/mod.ts";
import { isDirectOwner, isOwnerByName, isUnscopedOwner } from "./owner_only.ts";

Deno.test("each form of the owner admits fewer users than the one before", () => {
  const forms = (more: Partial<User>): boolean[] => {
    const user: User = { name: "ann", groups: new Set(), standing: "owner", ...more };
    return [isOwnerByName(user, "ann"), isUnscopedOwner(user), isDirectOwner(user)];
  };
  assert.deepEqual(forms({}), [true, true, true]);
  assert.deepEqual(forms({ isDelegated: true }), [true, true, false]);
  assert.deepEqual(forms({ scopes: [] }), [true, false, false]);
  assert.deepEqual(forms({ standing: "none" }), [true, false, false]);
  assert.deepEqual(forms({ standing: "none", name: "bob" }), [false, false, false]);
});
