/** Backs up small and large files to a bucket of SeaweedFS, and restores them, next to restic. */
import { parseArgs } from "node:util";
import { inFolder } from "../../support/lux9_command.ts";
import { S3Server } from "../../vaults/s3_server.ts";
import { makeFiles } from "../mesh/subject.ts";
import { publish } from "../report.ts";
import { BackupComparison } from "./backup.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, scale: { type: "string", default: "1" } },
});
const SETS = [
  { name: "large", count: 16, bytes: 64 * 2 ** 20, size: "64 MiB" },
  { name: "small", count: 50_000, bytes: 2500, size: "2.5 kB" },
];

await inFolder(async (root) => {
  const comparison = new BackupComparison(root, Number(values.rounds));
  for (const { name, count, bytes, size } of SETS) {
    const files = Math.ceil(count * Number(values.scale));
    await makeFiles(name, root, files, bytes);
    await using server = await S3Server.start();
    await comparison.measure({
      what: `${files.toLocaleString("en")} files of ${size}`,
      source: `${root}/${name}`,
      endpoint: server.directEndpoint,
    });
  }
  await publish("bench bucket", comparison.costs.table("work"));
});
