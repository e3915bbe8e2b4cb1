import assert from "node:assert/strict";
import { galleryFolder } from "../../gallery/mod.ts";
import { defaultManifest } from "../../manifest/mod.ts";
import type { Step } from "../runs/steps.ts";
import { fingerprintOf, unkeyedFingerprintOf } from "./job.ts";

function stepOf(name: string, path: string): Step {
  const module = { name, path, hash: "0", size: 0, manifest: defaultManifest(name), grants: [] };
  return { module, argv: [] } as unknown as Step;
}

Deno.test("fingerprintOf: a node of 0.7.0 gets no job that may show its random bytes", () => {
  const builtIn = [stepOf("wc", `${galleryFolder("wc")}/module.wasm`)];
  assert.equal(fingerprintOf(builtIn), unkeyedFingerprintOf(builtIn));
  const installed = [...builtIn, stepOf("salt", "/translators/salt/module.wasm")];
  assert.notEqual(fingerprintOf(installed), unkeyedFingerprintOf(installed));
});
