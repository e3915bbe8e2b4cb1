/** Backs up a real folder to the disk, and restores it, next to restic. */
import { basename, resolve } from "node:path";
import { parseArgs } from "node:util";
import { inFolder } from "../../support/lux9_command.ts";
import { numberText, publish } from "../report.ts";
import { BackupComparison, megabytesAt, output } from "./backup.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: "string", default: "3" } },
});
if (positionals.length !== 1) {
  console.error("Usage: ./lux9 task bench backup DIR [--rounds N]");
  Deno.exit(2);
}
// A task runs in the checkout's root.
const folder = resolve(Deno.env.get("INIT_CWD") ?? ".", positionals[0]);

await inFolder(async (root) => {
  const source = `${root}/tree`;
  await output("cp", "-aH", folder, source);
  const files = (await output("find", source, "-type", "f", "-printf", ".")).length;
  const comparison = new BackupComparison(root, Number(values.rounds));
  await comparison.measure({ what: "the folder", source });
  const about = `\`${basename(folder)}\` has ${files.toLocaleString("en")} files, which take ${
    numberText(await megabytesAt(source))
  } MB on the disk.`;
  await publish(
    "bench backup",
    [about, comparison.costs.table("work"), comparison.sizes.table("MB")].join("\n\n"),
  );
});
