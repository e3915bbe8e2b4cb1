/** 9P next to diod. Both run at once, and take turns at each case, so that other load on the machine strikes them alike. */
import { parseArgs } from "node:util";
import { inFolder } from "../support/lux9_command.ts";
import { bundledLauncher } from "./bundled_launcher.ts";
import { CASES } from "./cases.ts";
import { loadOf, makeHostFiles, makeVolumeFiles } from "./files.ts";
import { untilIdle } from "./idle.ts";
import { buildLoad9p, load9p } from "./load9p.ts";
import { inTurn, publish, Samples } from "./report.ts";
import { startDiod, startLux9, type Subject } from "./subjects.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, seconds: { type: "string", default: "1" } },
});
const launcher = await bundledLauncher();

await inFolder(async (top) => {
  const folder = `${top}/tree`;
  const program = await buildLoad9p(top);
  await makeHostFiles(folder);
  await using stack = new AsyncDisposableStack();
  const stop = (subject: Subject) => subject.stop();
  const lux9 = stack.adopt(await startLux9(folder, `${top}/home`, { hasVolume: true, launcher }), stop);
  const subjects = [lux9, stack.adopt(await startDiod(folder), stop)];
  await makeVolumeFiles(program, lux9.place("volume"));
  await untilIdle(lux9.pid);
  const samples = new Samples(subjects.map(({ name }) => name));
  // Round 0 is for caches and compilers, and is not counted.
  for (let round = 0; round <= Number(values.rounds); round++) {
    for (const tested of CASES) {
      const { tree, what, depth } = tested;
      for (const subject of inTurn(subjects, round)) {
        const load = loadOf(tested, folder, Number(values.seconds), subject.name);
        const { opsPerSecond } = await load9p(program, subject.place(tree), load);
        if (tree === "volume") await untilIdle(subject.pid);
        const row = `${tree}: ${what}${depth > 1 ? `, ${depth} at a time` : ""}`;
        if (round > 0) samples.add(row, subject.name, opsPerSecond);
      }
    }
  }
  await publish("bench 9p", samples.table("operations a second"));
});
