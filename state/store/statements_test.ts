import assert from "node:assert/strict";
import { readdirSync } from "node:fs";

Deno.test("no statement of the store has a bare parameter as its limit: SQLite would compile it at every call", () => {
  const folder = new URL(".", import.meta.url);
  const sources = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".ts") && !name.startsWith("statements")
  );
  assert.ok(sources.includes("index_reader.ts") && sources.includes("history/past_reader.ts"));
  const bare = sources.filter((name) =>
    /\b(LIMIT|OFFSET) \?/.test(Deno.readTextFileSync(new URL(name, folder)))
  );
  assert.deepEqual(bare, []);
});
