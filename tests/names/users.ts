/** Helpers for the programs that look far.test up. */
import { O, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { reasonOf } from "../../os/mod.ts";
import { until } from "../support/slowness.ts";

export const ADDRESS_URL = "http://far.test:8000/address";

/** A module whose file `address` has the address at which it reaches far.test. `reads` counts, also across a swap, and `started` changes with one. */
export const FETCHING_MODULE = `import { files } from "lux9";
let reads = 0;
export default files({
  address: async () => await (await fetch("${ADDRESS_URL}")).text(),
  started: () => \`\${performance.timeOrigin}\`,
  reads: () => \`\${++reads}\`,
});
export const save = () => reads;
export const restore = (saved) => void (reads = saved);`;

/** Asks until the answer is the expected one. A program may take some seconds to notice a change of the network. */
export async function comesTo(expected: string, ask: () => Promise<string>, ms = 20_000): Promise<void> {
  let last = "";
  await until(() => `${expected} was expected, and the last answer was: ${last}`, async () => {
    last = (await ask().catch(reasonOf)).trim();
    if (last !== expected) await pause(250);
    return last === expected;
  }, ms);
}

/** A TCP connection by `/net`. It lasts until `ctl` and `data` are closed. */
export async function dialByNet(
  tree: Tree,
  address: string,
): Promise<{ remote: string; data: RemoteFile } & AsyncDisposable> {
  await using ctl = await tree.open("/net/tcp/clone", O.RDWR);
  const folder = `/net/tcp/${new TextDecoder().decode(await ctl.readBytes(0, 32)).trim()}`;
  await ctl.write(0, new TextEncoder().encode(`connect ${address}`));
  const remote = (await tree.readText(`${folder}/remote`)).split("!")[0];
  const data = await tree.open(`${folder}/data`, O.RDWR);
  return { remote, data, [Symbol.asyncDispose]: () => data[Symbol.asyncDispose]() };
}
