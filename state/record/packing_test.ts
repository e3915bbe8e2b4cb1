import { deepStrictEqual as assertEquals, throws as assertThrows } from "node:assert/strict";
import { EXTENSION_BYTES_MAX, EXTENSIONS_MAX } from "./packing.ts";
import { authorOf, documentOf, Malformed, packPuts, ROOT } from "../tree/mod.ts";
import {
  Authors,
  copyKey,
  hashOf,
  packRecord,
  packSeen,
  type Record,
  unpackRecord,
  unpackSeen,
} from "./mod.ts";

const key = copyKey(new Uint8Array(32).fill(1));
const other = copyKey(new Uint8Array(32).fill(2));
const [author, seen] = [1, 2].map((byte) => authorOf(new Uint8Array(8).fill(byte)));
const first: Record = {
  author,
  number: 1,
  previous: new Uint8Array(32),
  time: 1_700_000_000,
  key: key.publicKey,
  vouches: [other.publicKey],
  seen: [],
  changes: new Map([[documentOf(ROOT), packPuts([])]]),
};

function signed(record: Record, by = key) {
  const hash = hashOf(record);
  return { record, hash, signature: by.sign(hash) };
}

Deno.test("a record round-trips, and every truncation is malformed", () => {
  const extensions = new Map([[3, new Uint8Array([1, 2])], [70_000, new Uint8Array()]]);
  const record = { ...first, seen: [{ author: seen, number: 300 }], extensions };
  const bytes = packRecord(signed(record));
  assertEquals(unpackRecord(bytes), signed(record));
  for (let length = 0; length < bytes.length; length++) {
    assertThrows(() => unpackRecord(bytes.slice(0, length)), Malformed);
  }
  assertThrows(() => unpackRecord(new Uint8Array([...bytes, 0])), Malformed);
});

Deno.test("everything in a record is in its hash", () => {
  const changes: Partial<Record>[] = [
    { author: seen },
    { number: 2 },
    { previous: new Uint8Array(32).fill(1) },
    { time: 1 },
    { key: other.publicKey },
    { key: undefined },
    { vouches: [] },
    {
      seen: [{ author: seen, number: 1 }],
    },
    { changes: new Map() },
    { changes: new Map([[documentOf(ROOT), new Uint8Array([1])]]) },
    ...[[1, 2], [1, 3], [2, 2]].map(([id, byte]) => ({
      extensions: new Map([[id, new Uint8Array([byte])]]),
    })),
  ];
  const hashes = changes.map((change) => String(hashOf({ ...first, ...change })));
  assertEquals(new Set([...hashes, String(hashOf(first))]).size, changes.length + 1);
});

Deno.test("a record's extensions are limited in number and total size", () => {
  const extended = (extensions: Map<number, Uint8Array>) => packRecord(signed({ ...first, extensions }));
  const half = new Uint8Array(EXTENSION_BYTES_MAX / 2);
  const ids = Array.from({ length: EXTENSIONS_MAX }, (_, id) => [id, new Uint8Array([id])] as const);
  unpackRecord(extended(new Map([[1, half], [2, half]])));
  unpackRecord(extended(new Map(ids)));
  assertThrows(
    () => unpackRecord(extended(new Map([[1, half], [2, half], [3, half.slice(0, 1)]]))),
    Malformed,
  );
  assertThrows(() => unpackRecord(extended(new Map([...ids, [99, half]]))), Malformed);
});

Deno.test("a dry run on Authors.fork leaves the original unchanged", () => {
  const authors = new Authors([], [key.publicKey]);
  const fork = authors.fork();
  fork.accept(signed(first));
  assertEquals(authors.get(author), undefined);
  assertEquals([authors.has(other.publicKey), fork.has(other.publicKey)], [false, true]);
  assertEquals(authors.accept(signed(first)).number, 1);
});

Deno.test("a cached signature check holds for its key alone", () => {
  const record = signed({ ...first, vouches: [] });
  new Authors([], [key.publicKey]).accept(record);
  const hers = { key: other.publicKey, number: 0, hash: new Uint8Array(32), seen: new Map() };
  const { key: _, ...rest } = record.record;
  const authors = new Authors([[author, hers]], [other.publicKey]);
  Object.assign(record, { record: rest });
  assertThrows(() => authors.accept(record), /its signature is not from its author/);
});

Deno.test("packSeen and unpackSeen are inverse", () => {
  const numbers = new Map([[author, 5], [seen, 2 ** 48 - 1]]);
  assertEquals(unpackSeen(packSeen(numbers)), numbers);
});
