/**
 * The long form of the tests with nodes on hosts of their own: partitions of a minute, 10,000 files.
 *
 *     deno task suite mesh-lab [WORD …]
 *
 * Without a word it runs all, else those in whose name one of the words is. It ends with 1 when one failed.
 */
import { AGREED } from "./agreed/agreed.ts";
import { AGREED_AT_RANDOM } from "./agreed/agreed_at_random.ts";
import { FAULTS } from "./faults.ts";
import { FORMING } from "./membership/forming.ts";
import { HOSTILE } from "./membership/hostile.ts";
import { LOST } from "./membership/lost.ts";
import { NEIGHBOURS } from "./links/neighbours.ts";
import { networkMissing } from "./network.ts";
import { REVOCATION } from "./membership/revocation.ts";
import { SPARSE_AGREED } from "./agreed/sparse_agreed.ts";

const missing = await networkMissing({ delay: true });
if (missing !== undefined) {
  console.error(missing);
  Deno.exit(2);
}
const wanted = [
  ...FORMING,
  ...FAULTS,
  ...NEIGHBOURS,
  ...REVOCATION,
  ...LOST,
  ...HOSTILE,
  ...AGREED,
  AGREED_AT_RANDOM,
  SPARSE_AGREED,
]
  .filter((
    { name },
  ) => Deno.args.length === 0 || Deno.args.some((word) => name.includes(word)));
let failed = 0;
for (const { name, run } of wanted) {
  const started = performance.now();
  const seconds = () => `${((performance.now() - started) / 1000).toFixed(0)} s`;
  console.log(name);
  try {
    await run({ isLong: true, tell: (figure) => console.log(`  ${figure}`) });
    console.log(`  passed, ${seconds()}`);
  } catch (thrown) {
    failed++;
    console.log(`  FAILED, ${seconds()}: ${thrown instanceof Error ? thrown.stack : thrown}`);
  }
}
console.log(`${wanted.length - failed} passed, ${failed} failed`);
Deno.exit(failed > 0 ? 1 : 0);
