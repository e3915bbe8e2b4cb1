/** The time that a short command takes, next to rclone and to Deno with an empty script, in ms. Without options, it writes its table into docs/design/benchmarks.md. */
import { parseArgs } from "node:util";
import { which } from "../interop/command.ts";
import { startLux9 } from "../interop/fuse/rig.ts";
import { inFolder } from "../support/lux9_command.ts";
import { cpuName, median, publish, table } from "./report.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** They fill Deno's caches, and are not counted. */
const WARM_ROUNDS = 2;

const { values: { rounds, launcher } } = parseArgs({
  options: { rounds: { type: "string", default: "40" }, launcher: { type: "string", default: LAUNCHER } },
});

/** Processor time of the children that have ended, in ms: cutime and cstime of proc_pid_stat(5), in ticks of 10 ms. */
function childrenMs(): number {
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) * 10;
}

/** Of one more run, by GNU time. */
function peakMegabytes(words: readonly string[]): string {
  if (!which("time")) return "needs the package time";
  const { stderr } = new Deno.Command("time", { args: ["-f", "%M", ...words] }).outputSync();
  return (Number(new TextDecoder().decode(stderr).trim().split("\n").at(-1)) / 1024).toFixed(0);
}

await inFolder(async (folder) => {
  const [home, file, empty] = ["home", "file", "empty.js"].map((name) => `${folder}/${name}`);
  await Deno.writeTextFile(file, "text\n");
  await Deno.writeTextFile(empty, "");
  await using _node = await startLux9(["up", "--home", home], "serves your tree");
  const subjects = new Map([["Deno, an empty script", [Deno.execPath(), "run", "--no-config", empty]]]);
  if (which("rclone")) {
    for (const words of [["cat", file], ["copyto", "--ignore-times", file, `${file}.rclone`]]) {
      subjects.set(`rclone ${words[0]}`, ["rclone", "--config", "/dev/null", ...words]);
    }
  } else console.error("SKIP rclone: needs the package rclone");
  const copies = [["put", file, "/data/file"], ["get", "/data/file", `${file}.lux9`]];
  for (const words of [...copies, ["cat", "/data/file"], ["ls", "/data"], ["status"]]) {
    subjects.set(`lux9 ${words[0]}`, [launcher, ...words, "--home", home]);
  }
  const figures = [...subjects].map(([name, words]) => ({
    name,
    words,
    elapsed: [] as number[],
    processor: 0,
  }));
  for (let round = -WARM_ROUNDS; round < Number(rounds); round++) {
    for (const one of figures) {
      const [program, ...args] = one.words;
      const began = performance.now();
      const used = childrenMs();
      const { success, stderr } = new Deno.Command(program, { args }).outputSync();
      if (!success) throw new Error(`${one.name}: ${new TextDecoder().decode(stderr)}`);
      if (round < 0) continue;
      one.elapsed.push(performance.now() - began);
      one.processor += (childrenMs() - used) / Number(rounds);
    }
  }
  const text = `${cpuName()}, ${rounds} interleaved rounds.\n\n` + table(
    ["ms", "elapsed, median", "processor, mean", "peak MB"],
    figures.map((
      { name, words, elapsed, processor },
    ) => [name, median(elapsed).toFixed(0), processor.toFixed(0), peakMegabytes(words)]),
  );
  console.log(text);
  if (Deno.args.length === 0) await publish("bench-start", text);
});
