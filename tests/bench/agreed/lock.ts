/**
 * The time of `lux9 lock NAME -- true`, today and with another commit. Each has a mesh of three voters that sync a folder, and
 * the two take turns, so that both meet the same load on the machine.
 *
 *     ./lux9 task bench-lock [--rounds 60] [--files 2000] [--against COMMIT]      needs root
 */
import { parseArgs } from "node:util";
import { LAUNCHER } from "../../../os/mod.ts";
import { formVoters } from "../../mesh/agreed/agreed.ts";
import { Lab } from "../../mesh/lab.ts";
import { PREVIOUS_RELEASE, unpackRelease } from "../../released/program.ts";

const WARM_UP_ROUNDS = 6;
const { values } = parseArgs({
  args: Deno.args,
  options: {
    rounds: { type: "string", default: "60" },
    files: { type: "string", default: "2000" },
    against: { type: "string", default: PREVIOUS_RELEASE },
  },
});

async function startMesh(launcher: string): Promise<Lab> {
  const lab = labs.use(await Lab.start(["alpha", "beta", "gamma"], { launcher }));
  await formVoters(lab);
  const [first, ...others] = lab.nodes;
  const folder = `${lab.network.folder}/office`;
  await Deno.mkdir(folder);
  for (let i = 0; i < Number(values.files); i++) await Deno.writeTextFile(`${folder}/${i}`, `${i}`);
  await first.run("share", folder, "--sync");
  for (const node of others) await node.run("subscribe", "office", "--sync", `${folder}-${node.name}`);
  // The usual note is not empty.
  await first.run("lock", "job", "--", "touch", `${folder}/changed`);
  await first.run("status", "--wait");
  return lab;
}

await using labs = new AsyncDisposableStack();
const unpacked = await Deno.makeTempDir({ prefix: "lux9-bench-" });
labs.defer(() => Deno.remove(unpacked, { recursive: true }));
const sides = [
  {
    name: values.against,
    lab: await startMesh(await unpackRelease(values.against, unpacked)),
    times: [] as number[],
  },
  { name: "today", lab: await startMesh(LAUNCHER), times: [] as number[] },
];
for (let round = -WARM_UP_ROUNDS; round < Number(values.rounds); round++) {
  for (const { lab, times } of round % 2 === 0 ? sides : sides.toReversed()) {
    const startMs = performance.now();
    await lab.nodes.at(round % lab.nodes.length)!.run("lock", "job", "--", "true");
    if (round >= 0) times.push(performance.now() - startMs);
  }
}
const medians = sides.map(({ times }) => times.sort((a, b) => a - b)[Math.floor(times.length / 2)]);
for (const [i, { name }] of sides.entries()) console.log(`${name}: median ${medians[i].toFixed(0)} ms`);
console.log(`today takes ${(medians[1] / medians[0]).toFixed(2)} times as long`);
