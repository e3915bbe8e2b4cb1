/** Backs up a folder and restores it, with Lux9 and with restic in turn. It needs GNU time. */
import { newPaperKey } from "../../../services/vaults/format/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { TestNode } from "../../support/node.ts";
import { KEYS } from "../../vaults/s3_server.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { addCost, type Cost, costColumns, costOfDaemons } from "../cost.ts";
import { inTurn, Samples } from "../report.ts";

export interface Job {
  /** Names the files in the table. */
  readonly what: string;
  readonly source: string;
  /** Of an S3 server with the bucket `tests`. Without it, the backups go into folders. */
  readonly endpoint?: string;
}

interface Costs {
  readonly backup: Cost;
  readonly restore: Cost;
}

/** Each backs up into `top/vault` or into the bucket, and restores into `top/copy`. */
const PROGRAMS: Record<string, (job: Job, top: string) => Promise<Costs>> = {
  Lux9: withLux9,
  restic: withRestic,
};

const ENV = {
  AWS_ACCESS_KEY_ID: KEYS.id,
  AWS_SECRET_ACCESS_KEY: KEYS.secret,
  AWS_CA_BUNDLE: "",
  RESTIC_PASSWORD: "bench",
};

export class BackupComparison {
  readonly costs = new Samples(costColumns(Object.keys(PROGRAMS)));
  /** Of the backups in folders. */
  readonly sizes = new Samples(Object.keys(PROGRAMS));

  /** The copies stay in `root`, because ext4 creates files slowly just after many were deleted. */
  constructor(readonly root: string, readonly rounds: number) {}

  async measure(job: Job): Promise<void> {
    for (let round = 0; round < this.rounds; round++) {
      for (const [name, program] of inTurn(Object.entries(PROGRAMS), round)) {
        const top = await Deno.makeTempDir({ dir: this.root });
        const { backup, restore } = await program(job, top);
        await output("diff", "-rq", "--no-dereference", job.source, `${top}/copy`);
        addCost(this.costs, `first backup of ${job.what}`, name, backup);
        addCost(this.costs, `restore of ${job.what}`, name, restore);
        if (!job.endpoint) this.sizes.add("size of the backup", name, await megabytesAt(`${top}/vault`));
      }
    }
  }
}

async function withLux9({ source, endpoint }: Job, top: string): Promise<Costs> {
  const launcher = await bundledLauncher();
  const place = endpoint ? [`s3://tests/${crypto.randomUUID()}`, "--endpoint", endpoint] : [`${top}/vault`];
  const vault = [...place, "--key", `${top}/key`];
  await Deno.writeTextFile(`${top}/key`, await newPaperKey());
  await Deno.mkdir(`${top}/home`, { mode: 0o700 });
  let backup: Cost;
  {
    await using node = await TestNode.start({ home: `${top}/home`, data: "volume", launcher });
    await output("sync", "-f", top);
    backup = await costOfDaemons(
      [node.pid],
      () => output(launcher, "--home", node.home, "vault", "add", source, ...vault),
    );
  }
  const restore = ["--home", `${top}/none`, "vault", "restore", ...vault, "--to", `${top}/copy`];
  return { backup, restore: await costOfCommand(top, launcher, ...restore) };
}

async function withRestic({ source, endpoint }: Job, top: string): Promise<Costs> {
  const place = endpoint ? `s3:${endpoint}/tests/${crypto.randomUUID()}` : `${top}/vault`;
  const restic = (
    cache: string,
  ) => ["env", "-C", source, "restic", "-r", place, "--cache-dir", `${top}/${cache}`];
  await output(...restic("cache"), "init");
  return {
    backup: await costOfCommand(top, ...restic("cache"), "backup", "."),
    restore: await costOfCommand(top, ...restic("new-cache"), "restore", "latest", "--target", `${top}/copy`),
  };
}

async function costOfCommand(top: string, ...words: string[]): Promise<Cost> {
  await output("sync", "-f", top);
  await output("time", "-o", `${top}/cost`, "-f", "%e %U %S %M", ...words);
  const [sec, userSec, systemSec, kibibytes] = (await Deno.readTextFile(`${top}/cost`)).split(" ").map(
    Number,
  );
  return { sec, processorSec: userSec + systemSec, megabytes: kibibytes * 1024 / 1e6 };
}

export async function megabytesAt(path: string): Promise<number> {
  return parseInt(await output("du", "-s", "--block-size=1", path)) / 1e6;
}

export function output(...[program, ...args]: string[]): Promise<string> {
  return mustRun(program, args, { env: ENV, timeoutMs: 3_600_000 });
}
