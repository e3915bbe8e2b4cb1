/** `bench-vaults [large|small|catalog|points]… [--rounds N] [--delay MS]… [--scale PART]` */
import { parseArgs } from "node:util";
import { newPaperKey } from "../../../services/vaults/format/mod.ts";
import { measureCatalog } from "./catalog.ts";
import { compareTransfers } from "./transfers.ts";
import { comparePoints } from "./points.ts";

const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    rounds: { type: "string", default: "3" },
    delay: { type: "string", multiple: true, default: ["0", "30"] },
    scale: { type: "string", default: "1" },
  },
});

for (const work of positionals.length > 0 ? positionals : ["large", "small"]) {
  const root = await Deno.makeTempDir({ prefix: "lux9-bench-" });
  try {
    await Deno.writeTextFile(`${root}/key`, await newPaperKey());
    const scale = Number(values.scale);
    if (work === "catalog") await measureCatalog(root, scale);
    else if (work === "points") await comparePoints(root, scale, Number(values.rounds));
    else {await compareTransfers(root, {
        isLarge: work === "large",
        scale,
        rounds: Number(values.rounds),
        delaysMs: values.delay.map(Number),
      });}
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}
