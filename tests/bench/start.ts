/** The start and idle memory of a node, and short commands next to rclone and to Deno with an empty script. It needs GNU time. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { inFolder } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { bundledLauncher } from "./bundled_launcher.ts";
import { untilIdle } from "./idle.ts";
import { publish, Samples } from "./report.ts";

/** They fill Deno's caches, and are not counted. */
const WARM_ROUNDS = 2;

const { values } = parseArgs({ options: { rounds: { type: "string", default: "9" } } });
const launcher = await bundledLauncher();
const samples = new Samples(["ms", "MB"]);

await inFolder(async (folder) => {
  const file = `${folder}/file`;
  await Deno.writeTextFile(file, "text\n");
  await Deno.writeTextFile(`${folder}/empty.js`, "");
  for (let round = -WARM_ROUNDS; round < Number(values.rounds); round++) {
    const add = (row: string, ms: number, megabytes: number) => {
      if (round < 0) return;
      samples.add(row, "ms", ms);
      samples.add(row, "MB", megabytes);
    };
    const beganMs = performance.now();
    await using node = await TestNode.start({ data: "volume", launcher });
    const startMs = performance.now() - beganMs;
    await sleep(1000);
    add("`lux9 up`, until it serves", startMs, node.rssBytes() / 1e6);
    const lux9 = [launcher, "--home", node.home];
    const rclone = ["rclone", "--config", "/dev/null"];
    const commands = {
      "`lux9 put`": [...lux9, "put", file, "/data/file"],
      "`lux9 cat`": [...lux9, "cat", "/data/file"],
      "`rclone copyto`": [...rclone, "copyto", "--ignore-times", file, `${file}.copy`],
      "`rclone cat`": [...rclone, "cat", file],
      "Deno, with an empty script": [Deno.execPath(), "run", "--no-config", `${folder}/empty.js`],
    };
    // The node loads the code for writing at its first use.
    measure(commands["`lux9 put`"]);
    await untilIdle(node.pid);
    for (const [row, words] of Object.entries(commands)) {
      add(row, ...measure(words));
      await untilIdle(node.pid);
    }
  }
  await publish("bench start", samples.table("command"));
});

function measure(words: readonly string[]): [ms: number, peakMegabytes: number] {
  const beganMs = performance.now();
  const { success, stderr } = new Deno.Command("time", { args: ["-f", "%M", ...words] }).outputSync();
  const ms = performance.now() - beganMs;
  const said = new TextDecoder().decode(stderr).trim();
  if (!success) throw new Error(`${words.join(" ")}: ${said}`);
  return [ms, Number(said.split("\n").at(-1)) * 1024 / 1e6];
}
