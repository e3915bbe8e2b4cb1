import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import * as fc from "fast-check";
import { joinPath, resolvePath } from "./path.ts";

fc.configureGlobal({ seed: 1 });

const PATH = fc.string({ unit: fc.constantFrom("/", ".", "..", "a", "b") });

Deno.test("joinPath and resolvePath agree with node:path", () => {
  fc.assert(
    fc.property(PATH, PATH, (first, second) => {
      assert.equal(joinPath(first, second), join(first, second).replace(/(.)\/$/, "$1"));
      assert.equal(resolvePath(first), resolve(first));
    }),
    { numRuns: 2000 },
  );
});
