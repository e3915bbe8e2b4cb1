/** What programs get that import a part of the project by `exports` of deno.json. */
import assert from "node:assert/strict";
import config from "../deno.json" with { type: "json" };
import * as nine from "../9p/mod.ts";

Deno.test("exports: each module comes by await import(), with all that a static import of it has", async () => {
  for (const [name, path] of Object.entries(config.exports)) {
    const module = await import(new URL(`../${path}`, import.meta.url).href);
    assert.equal(typeof module, "object", name);
    assert.ok(Object.keys(module).length > 0, `${name} exports nothing`);
    if (name === "./9p") assert.deepEqual(Object.keys(module).sort(), Object.keys(nine).sort());
  }
});

Deno.test("9p: then is a function to who imports it, whichever way, and no reason to take the module for a Promise", async () => {
  const load = async () => await import("../9p/mod.ts");
  const [one, two] = await Promise.all([load(), Promise.resolve(import("../9p/mod.ts"))]);
  for (const module of [nine, one, two]) {
    assert.equal(module.Engine, nine.Engine);
    const { then } = module as typeof nine;
    assert.equal(then(1, (value: number) => value + 1), 2);
    assert.equal(await then(Promise.resolve(1), (value) => value + 1), 2);
  }
  const text = nine.then(1, (one) => one.toFixed(1));
  assert.equal(text, "1.0");
  assert.equal(nine.then(() => 1, (one) => one() + 1), 2);
  assert.equal(nine.then(String, (text) => text(5)), "5");
});
