import assert from "node:assert/strict";
import { VerifiedChunks } from "./mod.ts";

Deno.test("VerifiedChunks keeps a few colliding chunks, and evicts the oldest of many", () => {
  // With so few slots, all of these collide.
  const checked = new VerifiedChunks(2);
  const places = Array.from({ length: 5 }, (_, i) => ({ pack: 1, offset: i * 1000, length: 10, keyId: 0 }));
  for (const place of places.slice(0, 4)) checked.add(place);
  for (const place of places.slice(0, 4)) assert.ok(checked.has(place));
  checked.add(places[3]);
  assert.ok(checked.has(places[0]));
  checked.add(places[4]);
  assert.deepEqual(places.map((place) => checked.has(place)), [false, true, true, true, true]);
});

Deno.test("VerifiedChunks remembers the first chunks and those that come after them", () => {
  const checked = new VerifiedChunks();
  const places = Array.from(
    { length: 2000 },
    (_, i) => ({ pack: 1, offset: i * 1000, length: 10, keyId: 0 }),
  );
  for (const place of places.slice(0, 1000)) checked.add(place);
  assert.deepEqual(places.map((place) => checked.has(place)), places.map((_, i) => i < 1000));
});
