import assert from "node:assert/strict";
import { engineTest, wat } from "../engine/testing/fixture.ts";
import { section } from "./binary.ts";
import { findPassedComponent } from "./passed_components.ts";

/** Instances and aliases of each form that compilers write. */
const ORDINARY = `(core module $m (func (export "f")))
  (core instance $core (instantiate $m))
  (alias core export $core "f" (core func $f))
  (func $run (canon lift (core func $f)))
  (instance $exports (export "run" (func $run)) (export "m" (core module $m)))
  (alias export $exports "run" (func $again))
  (component $shim (import "run" (func)) (import "m" (core module)))
  (instance (instantiate $shim (with "run" (func $again)) (with "m" (core module $m))))
  (component (alias outer 1 $shim (component)))`;

engineTest({
  name: "findPassedComponent allows parts that are instantiated where they are defined",
  fn() {
    assert.equal(findPassedComponent(wat(`(component ${ORDINARY})`).bytes), undefined);
  },
});

engineTest({
  name: "findPassedComponent finds an argument and an export, also in a nested component",
  fn() {
    const passings = [
      `(instance (instantiate $shim (with "run" (func $run)) (with "c" (component $shim))))`,
      `(instance (export "run" (func $run)) (export "c" (component $shim)))`,
      `(alias export $exports "run" (func)) (alias export $exports "c" (component))`,
    ];
    for (const passing of passings) {
      const text = `(component ${ORDINARY} ${passing})`;
      assert.match(findPassedComponent(wat(text).bytes) ?? "", /passes components/, passing);
      assert.match(findPassedComponent(wat(`(component ${text})`).bytes) ?? "", /passes components/, passing);
    }
  },
});

Deno.test("findPassedComponent stops at the end of a section that counts more items than it has", () => {
  const many = [0xff, 0xff, 0xff, 0xff, 0x0f];
  for (const cut of [section(5, many), section(5, [1, 1], many), section(6, many)]) {
    assert.match(findPassedComponent(Uint8Array.of(...new Uint8Array(8), ...cut)) ?? "", /not of WASI 0.2/);
  }
});
