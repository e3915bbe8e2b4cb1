import assert from "node:assert/strict";

Deno.test("no statement of the store has a bare parameter as its limit: SQLite would compile it at every call", () => {
  const folder = new URL(".", import.meta.url);
  const sources = [...Deno.readDirSync(folder)].map(({ name }) => name).filter((name) =>
    name.endsWith(".ts") && !name.startsWith("statements")
  );
  assert.ok(sources.includes("index_reader.ts"));
  const bare = sources.filter((name) =>
    /\b(LIMIT|OFFSET) \?/.test(Deno.readTextFileSync(new URL(name, folder)))
  );
  assert.deepEqual(bare, []);
});
