import assert from "node:assert/strict";
import { engineTest, theLibrary } from "../engine/testing/fixture.ts";
import { newEngine } from "./settings.ts";

engineTest({
  name: "newEngine allows no stack with room for a frame that wasmtime miscompiles",
  fn() {
    const stackBytes = 64 * 1024 ** 2;
    assert.throws(
      () => newEngine(theLibrary().symbols, { metered: false }, 1, { stackBytes }).close(),
      /stack of 67108864 bytes/,
    );
  },
});
