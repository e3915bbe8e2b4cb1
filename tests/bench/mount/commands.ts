/** The commands on many small files, next to coreutils and rclone on the same disk. Prints medians in seconds. */
import { parseArgs } from "node:util";
import { which } from "../../interop/command.ts";
import { Rig, sh } from "../../interop/fuse/rig.ts";
import { untilIdle } from "../idle.ts";
import { median, table } from "../report.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { LAUNCHER } from "../../../os/mod.ts";

const FILE_BYTES_MAX = 2048;
const VOLUME = "Lux9, volume";
const ROWS = ["put -r", "ls -l", "get -r", "rm -r"];

const { values } = parseArgs({
  options: {
    files: { type: "string", default: "10000" },
    rounds: { type: "string", default: "3" },
    /** Files in each folder; 0 puts all into one. */
    "per-folder": { type: "string", default: "0" },
    /** Measures only the volume and rclone, and leaves out `ls -l`. */
    short: { type: "boolean", default: false },
  },
});
const [files, rounds, perFolder] = [values.files, values.rounds, values["per-folder"]].map(Number);

const ours = (at: string) =>
  [`put -r in ${at}`, `ls -l ${at}`, `get -r ${at} out`, `rm -r ${at}`].map((args) =>
    `"$2" --home home ${args}`
  );
const subjects = new Map([
  ["cp, ls, rm", [
    "cp -r --preserve=mode,timestamps in t",
    "ls -l t",
    "cp -r --preserve=mode,timestamps t out",
    "rm -r t",
  ]],
  ["Lux9, host folder", ours("/host/t")],
  [VOLUME, ours("/volume/t")],
]);
if (which("rclone")) {
  subjects.set(
    "rclone",
    ["copy in t", "lsl t", "copy t out", "purge t"].map((args) => `rclone -q ${args}`),
  );
} else console.error("SKIP rclone: needs the package rclone");
if (values.short) {
  for (const name of subjects.keys()) if (name !== VOLUME && name !== "rclone") subjects.delete(name);
}
const isMeasured = (row: number) => !values.short || ROWS[row] !== "ls -l";

await using rig = await Rig.start();
await Deno.mkdir(`${rig.folder}/in`);
const seconds = ROWS.map(() => [...subjects].map((): number[] => []));
/** On the volume, with what its Worker does afterwards. */
const secondsToIdle = ROWS.map((): number[] => []);
for (let round = 0; round < rounds; round++) {
  // New bytes each time: a volume stores the same ones only once.
  for (let i = 0; i < files; i++) {
    const folder = `${rig.folder}/in${perFolder > 0 ? `/d${Math.floor(i / perFolder)}` : ""}`;
    if (i % perFolder === 0) Deno.mkdirSync(folder, { recursive: true });
    Deno.writeFileSync(
      `${folder}/f${i}`,
      crypto.getRandomValues(new Uint8Array(i * 37 % FILE_BYTES_MAX)),
    );
  }
  for (const [column, [subject, scripts]] of [...subjects].entries()) {
    for (const [row, script] of scripts.entries()) {
      if (!isMeasured(row)) continue;
      await untilIdle(rig.node.pid);
      const node = [{ pid: rig.node.pid, command: "" }];
      Deno.writeTextFileSync(`/proc/${rig.node.pid}/clear_refs`, "5");
      const cpuMs = await cpuMsOf(node);
      const began = performance.now();
      await sh(`cd "$1"; ${script} >/dev/null`, rig.folder, LAUNCHER);
      seconds[row][column].push((performance.now() - began) / 1000);
      if (subject !== VOLUME) continue;
      await untilIdle(rig.node.pid);
      secondsToIdle[row].push((performance.now() - began) / 1000);
      const peak = parseInt(Deno.readTextFileSync(`/proc/${rig.node.pid}/status`).split("VmHWM:")[1]) * 1024 /
        1e6;
      console.error(
        `${ROWS[row]}, the node: processor ${await cpuMsOf(node) - cpuMs} ms, ${Math.round(peak)} MB`,
      );
    }
    await sh('cd "$1"; diff -r in out; rm -r out', rig.folder);
  }
}
console.log(table(
  [`seconds, ${files.toLocaleString("en")} files`, ...subjects.keys(), "volume, until idle"],
  ROWS.map((
    name,
    row,
  ) => [name, ...[...seconds[row], secondsToIdle[row]].map((all) => median(all).toFixed(2))]).filter((
    _,
    row,
  ) => isMeasured(row)),
));
