import assert from "node:assert/strict";
import type { RunRequest } from "./run.ts";
import { SeedSecret } from "./seed_secret.ts";

const SEED = new Uint8Array(32);
const OTHER_SEED = new Uint8Array(32).fill(1);

function seedIn(home: string | undefined, seed: Uint8Array = SEED): string {
  return new SeedSecret(home).keyed({ seed } as RunRequest).seed.toHex();
}

async function withHome(act: (home: string) => void): Promise<void> {
  const home = await Deno.makeTempDir({ prefix: "lux9-seed-" });
  try {
    act(home);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}

Deno.test("SeedSecret: a home keeps its seeds, and no other has them", async () => {
  await withHome((home) => {
    assert.equal(seedIn(home), seedIn(home));
    assert.equal(Deno.statSync(`${home}/random.key`).mode! & 0o777, 0o600);
    Deno.mkdirSync(`${home}/other`);
    const secret = Deno.readTextFileSync(`${home}/random.key`).trim();
    const all = [SEED.toHex(), secret, seedIn(home), seedIn(home, OTHER_SEED), seedIn(`${home}/other`)];
    assert.equal(new Set(all).size, all.length);
  });
});

Deno.test("SeedSecret: a damaged secret is replaced, and one that cannot be stored is still secret", async () => {
  await withHome((home) => {
    const before = seedIn(home);
    Deno.writeFileSync(`${home}/random.key`, new Uint8Array(65));
    assert.notEqual(seedIn(home), before);
    assert.equal(seedIn(home), seedIn(home));
    assert.notEqual(seedIn(`${home}/missing`), seedIn(`${home}/missing`));
  });
});

Deno.test("SeedSecret: a fed run and a joint run get the seed of a single run", async () => {
  const asked = { seed: SEED, lateSeed: () => Promise.resolve(SEED), more: [{ seed: SEED }] };
  const { seed, lateSeed, more } = new SeedSecret(undefined).keyed(asked as unknown as RunRequest);
  assert.notDeepEqual(seed, SEED);
  assert.deepEqual([await lateSeed!(), more![0].seed], [seed, seed]);
});
