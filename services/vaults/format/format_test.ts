import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { newSecret, signingKey } from "../../../lib/signing/mod.ts";
import { FORMAT, type Head } from "../head/mod.ts";
import { packCatalog, unpackCatalog } from "./catalog.ts";
import { identityOf, newPaperKey, paperKeyIn, paperRecipient } from "./keys.ts";
import { paddedLength, seal, unseal } from "./seal.ts";
import { openHead, sealHead } from "./sealed_head.ts";

const hasAge = spawnSync("sh", ["-c", "command -v age"]).status === 0;

async function headFor(paperKey: string, readers: string[]): Promise<Head> {
  return {
    format: FORMAT,
    volume: "v",
    name: "notes",
    time: 1,
    serial: 1,
    lineage: [],
    readers,
    paper: await paperRecipient(paperKey),
    log: [],
    floor: [],
    vector: [],
    addedBytes: 0,
    catalog: [],
    lacking: [],
    statements: [],
    copies: [],
    writers: [],
  };
}

Deno.test("seal: any changed byte, length or key is refused, and lengths are padded", () => {
  const bytes = crypto.getRandomValues(new Uint8Array(100));
  const { ref, sealed } = seal(bytes);
  assert.deepEqual(unseal(ref, sealed), bytes);
  for (const at of [0, 99, 100, 4079, 4095]) {
    assert.equal(unseal(ref, sealed.with(at, sealed[at] ^ 1)), undefined);
  }
  assert.equal(unseal(ref, sealed.subarray(1)), undefined);
  assert.equal(unseal(ref, seal(bytes).sealed), undefined);
  assert.deepEqual([0, 4096, 4097, 1_000_000].map(paddedLength), [4096, 4096, 4352, 1_015_808]);
});

Deno.test("catalog: packs come back as they were, and a cut one is refused", () => {
  const chunks = [{ id: "\xff".repeat(32), length: 3 }, { id: "\0".repeat(32), length: 4 }];
  const packs = [{ ref: seal(new Uint8Array(7)).ref, chunks }];
  assert.deepEqual(unpackCatalog(packCatalog(packs)), packs);
  assert.throws(() => unpackCatalog(packCatalog(packs).subarray(0, -1)), /ends within a pack/);
});

Deno.test("paperKeyIn: forgives case, spaces and comments, and finds a wrong character", async () => {
  const key = await newPaperKey();
  assert.equal(paperKeyIn(`# created: today\n${key.toLowerCase().replace(/(.{8})/g, "$1 ")}\n`), key);
  assert.throws(() => paperKeyIn(key.slice(0, -1) + (key.endsWith("Q") ? "P" : "Q")), /mistyped/);
  assert.throws(() => paperKeyIn(key.slice(0, -1)), /not 57/);
  assert.throws(() => paperKeyIn("hello"), /begins with/);
});

Deno.test("a head opens for the paper key and its readers only, and names its signer", async () => {
  const paperKey = await newPaperKey();
  const writer = newSecret();
  const reader = newSecret();
  const head = await headFor(paperKey, [signingKey(reader).publicKey.toHex()]);
  const sealed = await sealHead(head, writer);
  for (const identity of [paperKey, identityOf(reader)]) {
    assert.deepEqual(await openHead(sealed, [identity]), { head, by: signingKey(writer).publicKey.toHex() });
  }
  assert.equal(await openHead(sealed, [identityOf(writer), await newPaperKey()]), undefined);
  assert.equal(await openHead(sealed.with(-1, sealed.at(-1)! ^ 1), [paperKey]), undefined);
});

Deno.test({ name: "age opens a head with the paper key (needs age)", ignore: !hasAge }, async () => {
  const paperKey = await newPaperKey();
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeFile(file, await sealHead(await headFor(paperKey, []), newSecret()));
    const { stdout } = spawnSync("age", ["-d", "-i", "-", file], { input: paperKey, encoding: "utf8" });
    assert.equal(JSON.parse(stdout.split("\n")[1]).name, "notes");
  } finally {
    await Deno.remove(file);
  }
});
