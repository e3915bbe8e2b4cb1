import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { Copy } from "./testing/fixture.ts";
import { compareWithDocuments } from "./testing/simulation.ts";

function copies(count: number): Copy[] {
  const first = Copy.first(1);
  first.write("/d.md", "begun\n", true);
  const others = Array.from({ length: count - 1 }, (_, i) => new Copy(i + 2));
  for (const other of others) other.pull(first);
  return [first, ...others];
}

function assertSame(copies: readonly Copy[], text: string): void {
  for (const to of copies) for (const from of copies) if (to !== from) to.pull(from);
  for (const copy of copies) {
    assertEquals(copy.read("/d.md"), text);
    compareWithDocuments(copy);
  }
}

Deno.test("texts edited twice on each side merge without loss, when each side synced with a different replica in between", () => {
  const [a, b, c, d] = copies(4);
  a.write("/d.md", "begun\na1\n", true);
  c.pull(a);
  a.write("/d.md", "begun\na1\na2\n", true);
  b.write("/d.md", "b1\nbegun\n", true);
  d.pull(b);
  b.write("/d.md", "b2\nb1\nbegun\n", true);
  assertSame([a, b], "b2\nb1\nbegun\na1\na2\n");
});

Deno.test("a text based on a merge and one based on a side of that merge are merged without loss", () => {
  const [a, b, c] = copies(3);
  const lines = (...changed: (string | undefined)[]) =>
    "1234567".replace(/./g, (at) => `${changed[Number(at) - 1] ?? at}\n`);
  a.write("/d.md", lines(), true);
  for (const copy of [b, c]) copy.pull(a);
  const x = "x";
  const _ = undefined;
  a.write("/d.md", lines(_, _, x), true);
  b.write("/d.md", lines(x), true);
  c.pull(a);
  c.write("/d.md", lines(_, _, x, _, x), true);
  a.pull(b);
  a.write("/d.md", lines(x, _, x, _, _, _, x), true);
  c.pull(b);
  assertSame([a, b, c], lines(x, _, x, _, x, _, x));
});

Deno.test("texts with no remembered common base are a conflict", () => {
  const [a, b, c, d] = copies(4);
  for (let i = 1; i <= 9; i++) {
    a.write("/d.md", `begun\na${i}\n`, true);
    c.pull(a);
    b.write("/d.md", `b${i}\nbegun\n`, true);
    d.pull(b);
  }
  a.pull(b);
  b.pull(a);
  const shown = (copy: Copy) =>
    [...copy.shown().directories.values()].flatMap((names) => [...names.keys()]).sort();
  assertEquals(shown(a).length, 2);
  assertEquals(shown(a), shown(b));
  compareWithDocuments(a);
});
