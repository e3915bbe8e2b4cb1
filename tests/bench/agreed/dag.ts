/** `deno task bench-dag`: blocks a second of processor time, with 8 authors who see each other's blocks a few blocks late. */
import {
  type Block,
  blockFault,
  Dag,
  endorsementText,
  refOf,
  signBlock,
  type Signer,
} from "../../../mesh/consensus/dag/mod.ts";
import { CRYPTO, signerOfSecret } from "../../../mesh/consensus/agreed/hosts.ts";
import { seeded } from "../../../state/disk/mod.ts";

const signers = [..."abcdefgh"].map((letter) => signerOfSecret(btoa(letter.repeat(32))));

function blocksOf(count: number, authors: readonly Signer[]): Block[] {
  const random = seeded(1);
  const blocks = [] as Block[];
  const endorsements = authors.map(({ key, sign }) => sign(endorsementText(key)));
  for (let at = 0; at < count; at++) {
    const signer = authors[at % 8];
    const endorsement = endorsements[at % 8];
    const parents = [8, 3 + random.below(2), 5 + random.below(3)].flatMap((back) => blocks[at - back] ?? [])
      .map(refOf);
    const fields = { author: signer.key, endorsement, number: 1 + (at >> 3), parents, payload: "" };
    blocks.push(signBlock(fields, "era", signer, CRYPTO));
  }
  return blocks;
}

/** The median of three runs. */
function measure(blocks: readonly Block[], verifies: boolean): string {
  const rates = [1, 2, 3].map(() => {
    const before = process.cpuUsage();
    const dag = new Dag(() => 0);
    for (const block of blocks) {
      if (!verifies || !blockFault(block, "era", CRYPTO)) dag.add(block, block.author);
    }
    if (dag.order(dag.tips)!.length !== blocks.length) throw new Error("Blocks are missing");
    const { user, system } = process.cpuUsage(before);
    return Math.round(blocks.length / (user + system) * 1e6);
  });
  return `${blocks.length} blocks ${verifies ? "verified, " : ""}coloured and ordered: ${
    rates.sort((a, b) => a - b)[1]
  } a second`;
}

const unsigned = blocksOf(100_000, signers.map(({ key }) => ({ key, sign: () => "" })));
for (const count of [10_000, 100_000]) console.log(measure(unsigned.slice(0, count), false));
console.log(measure(blocksOf(10_000, signers), true));
