/**
 * Compares with the test data of github.com/kaspanet/rusty-kaspa (testing/integration/testdata), which is not part of
 * this repository. From there, copy dags/dag{0,2,3,4}.json into the folder `VECTORS`, and
 * dags_for_json_tests/goref-1060-tx-265-blocks/blocks.json.gz as goref-1060-tx-265-blocks.json.gz.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { Ghostdag, type Vertex } from "./ghostdag.ts";

/** From the repository's folder. */
const VECTORS = "../shared/vectors/ghostdag";

const ids = (vertices: readonly Vertex[]) => vertices.map(({ id }) => id);

for (const name of ["dag0", "dag2", "dag3", "dag4"]) {
  vectorTest(
    `Ghostdag: score, selected parent, blues and reds of each block of ${name}`,
    `${name}.json`,
    (bytes) => {
      const { K, GenesisID, Blocks } = JSON.parse(new TextDecoder().decode(bytes));
      assert.ok(Blocks.length > 0);
      const dag = new Ghostdag(K, GenesisID);
      const known = new Map([[GenesisID, dag.genesis]]);
      for (
        const { ID, Parents, ExpectedScore, ExpectedSelectedParent, ExpectedBlues, ExpectedReds } of Blocks
      ) {
        known.set(ID, dag.add(ID, Parents.map((id: string) => known.get(id))));
        const { blueScore, selected, blues, merged } = known.get(ID)!;
        assert.deepEqual(
          [ID, blueScore, selected!.id, ids(blues), ids(merged.filter((one) => !blues.includes(one)))],
          [ID, ExpectedScore, ExpectedSelectedParent, ExpectedBlues, ExpectedReds],
        );
      }
    },
  );
}

const NETWORK = "goref-1060-tx-265-blocks.json.gz";

vectorTest("Ghostdag: blue score and blue work of the 265 blocks of a Kaspa network", NETWORK, (bytes) => {
  const lines = gunzipSync(bytes).toString().trim().split("\n");
  const [{ blockrate }, { header: genesis }, ...blocks] = lines.map((line) => JSON.parse(line));
  const workOf = (bits: number) =>
    Number(2n ** 256n / ((BigInt(bits & 0xffffff) << BigInt(8 * ((bits >>> 24) - 3))) + 1n));
  const dag = new Ghostdag(blockrate.ghostdag_k, genesis.hash, workOf(genesis.bits));
  const known = new Map([[genesis.hash, dag.genesis]]);
  for (const { header: { hash, parentsByLevel, bits, blueScore, blueWork } } of blocks) {
    const vertex = dag.add(hash, parentsByLevel[0].map((id: string) => known.get(id)), hash, workOf(bits));
    assert.deepEqual([vertex.blueScore, vertex.blueWork], [blueScore, parseInt(blueWork, 16)]);
    known.set(hash, vertex);
  }
  assert.ok(known.size >= 265);
});

function vectorTest(name: string, file: string, check: (bytes: Uint8Array) => void): void {
  const url = new URL(`../../../${VECTORS}/${file}`, import.meta.url);
  const ignore = !existsSync(url);
  if (ignore) console.log(`SKIP ${name}: there is no ${VECTORS}/${file}`);
  Deno.test({ name, ignore, fn: () => check(Deno.readFileSync(url)) });
}
