import assert from "node:assert/strict";
import plugin from "./plain_code.ts";

const findings = (source: string) => Deno.lint.runPlugin(plugin, "example.ts", source).length;

Deno.test("one-thing-a-line: reports forms that only avoid the formatter", () => {
  for (const source of ["use({ ...{ a, b } })", "const [a, b] = [1, 2]", "() => { return void f(); }"]) {
    assert.equal(findings(source), 1, source);
  }
});

Deno.test("one-thing-a-line: accepts real spreads, destructuring and swaps", () => {
  for (const source of ["use({ ...(a && { b }) })", "const [a] = [...set]", "[a, b] = [b, a]", "void f()"]) {
    assert.equal(findings(source), 0, source);
  }
});
