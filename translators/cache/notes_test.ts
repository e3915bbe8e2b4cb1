import { match, ok, strictEqual } from "node:assert/strict";
import { notesOf } from "./mod.ts";
import { encodeTrailer, TRAILER_BYTES_MAX } from "./trailer.ts";

const kept = (text: string): string => notesOf(new TextEncoder().encode(text));

Deno.test("a note on every input does not hide a warning about the last", () => {
  const usual = Array.from({ length: 99 }, (_, i) => `Input ${i + 1} of 99: Read ${i},5 as ${i}.5 in "a"\n`);
  const notes = kept(`${usual.join("")}Input 99 of 99: The last row is called "Total"\n`);
  match(notes, /^Input 1 of 99: .*"Total"\nMore notes were left out[^\n]*$/s);
  strictEqual(kept("a\na\nb\n"), "a\na\nb");
});

Deno.test("any notes fit the trailer", () => {
  const most = Number.MAX_SAFE_INTEGER;
  const about = { hash: "0".repeat(64), size: most, fuel: most, wallUs: most, memoryBytes: most };
  for (const piece of ["\x01", "\x01\n", "a\n\n", "語\n", "a😀"]) {
    const notes = kept(piece.repeat(4000));
    ok(notes.startsWith(piece));
    ok(encodeTrailer({ ...about, node: "n".repeat(255), notes }).length <= TRAILER_BYTES_MAX);
  }
});
