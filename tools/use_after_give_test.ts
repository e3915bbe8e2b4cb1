import assert from "node:assert/strict";
import plugin from "./use_after_give.ts";

/** Bodies of a function of `page`. Each use that must be reported is marked with `«` and `»`. */
const CASES = [
  `page.bytes.fill(1); give(page, "peer");`,
  `give(page, "peer"); «page».bytes.fill(1);`,
  `give(page, "peer"); give(«page», "pool");`,
  `give(page, "peer"); send({ «page» });`,
  `give(page, "peer"); later(() => «page».bytes);`,
  `give(page, "peer"); send({ page: 1 }, other.page, (page) => page.bytes);`,
  `give(page, "peer"); { const page = take(); page.bytes; }`,
  `give(page, "peer"); page = take(); page.bytes;`,
  `give(page, "peer"); if (x) page = take(); «page».bytes;`,
  `give(page, "peer"); page = next(«page»);`,
  `const data = page.bytes.subarray(1); const part = data.subarray(2); give(page, "peer"); f(«data», «part»);`,
  `const { bytes, number } = page; const same = page; give(page, "peer"); f(«bytes», number, «same»);`,
  `const copy = page.bytes.slice(); give(page, "peer"); f(copy);`,
  `if (x) give(page, "peer"); «page».bytes;`,
  `if (x) give(page, "peer"); else page.bytes;`,
  `if (x) return give(page, "peer"); page.bytes;`,
  `if (x) { give(page, "peer"); throw y; } page.bytes;`,
  `x ? give(page, "peer") : page.bytes;`,
  `while (x) { «page».bytes; give(«page», "peer"); }`,
  `while (x) { page.bytes; give(page, "peer"); page = take(); }`,
  `while (x) { if (y) { give(page, "peer"); break; } page.bytes; } «page».bytes;`,
  `for (const one of all) { one.bytes; give(one, "peer"); }`,
  `for (;;) { const one = take(); if (y) { give(one, "pool"); continue; } one.bytes; }`,
  `switch (x) { case 1: give(page, "peer"); break; case 2: page.bytes; } «page».bytes;`,
  `switch (x) { case 1: give(page, "peer"); case 2: «page».bytes; }`,
  `try { return page.bytes.slice(); } finally { give(page, "pool"); }`,
  `try { give(page, "peer"); return f(); } catch { «page».bytes; } finally { «page».bytes; }`,
  `try { give(page, "peer"); return f(); } catch { } «page».bytes;`,
  `later(() => give(page, "peer")); page.bytes;`,
  `give(this.page!, "peer"); «this.page».bytes; this.other.bytes;`,
  `while (x) give(all.pop()!.page, "pool");`,
  `budget.give(page); page.bytes;`,
];

function marked(source: string): string {
  const ranges = Deno.lint.runPlugin(plugin, "case.ts", source).map(({ range }) => range);
  return ranges.sort((a, b) => b[0] - a[0]).reduce(
    (text, [start, end]) => `${text.slice(0, start)}«${text.slice(start, end)}»${text.slice(end)}`,
    source,
  );
}

Deno.test("no-use-after-give reports the uses that may run after give, and no others", () => {
  for (const body of CASES) {
    const expected = `import { give } from "./page.ts"; function f(page) { ${body} }`;
    assert.equal(marked(expected.replaceAll(/[«»]/g, "")), expected);
  }
});

Deno.test("no-use-after-give follows a renamed import, and leaves other functions of that name alone", () => {
  const renamed = `import { give as hand } from "./page.ts"; const a = take(); hand(a, "peer"); `;
  assert.equal(marked(`${renamed}a.bytes;`), `${renamed}«a».bytes;`);
  const own = `function give(a) {} const a = take(); give(a); a.bytes;`;
  assert.equal(marked(own), own);
});
