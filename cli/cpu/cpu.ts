import { collect } from "../base/command_line/arguments.ts";
import type { Command } from "../base/command_line/command.ts";
import { type CpuOptions, runOn } from "./run_on.ts";
import { Exit } from "../base/exit.ts";
import { withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, dryRunNeeds } from "../base/command_line/dry_run.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[words...]", "the node, unless --near is given, and then the command")
    .usage("[options] <node> [--] [command...]")
    .option("--near <path>", "run on the least busy node that holds this path of the tree, and show it there")
    .option(
      "--folder <dir>",
      "also offer a folder of this machine, as DIR[:TARGET][:ro]; repeatable",
      collect,
    )
    .option("--bind <path>", "also offer a path of the tree, as PATH[:TARGET][:ro]; repeatable", collect)
    .option("--read-only", "offer the working directory for reading only")
    .option("--no-cwd", "do not offer the working directory")
    .option("-e, --env <name>", "pass a variable, as NAME or NAME=VALUE; repeatable", collect)
    .option("-t, --tty", "give the command a terminal in any case")
    .option("-T, --plain", "give it none")
    .option("-n, --no-stdin", "do not read the standard input")
    .option("-d, --detach", "print the job's number, and leave it running")
    .option("--attach <job>", "come back to a job")
    .option("--kill <job>", "end a job, and forget it")
    .option("--jobs", "list your jobs on the node")
    .option("--json", "with --jobs: as JSON")
    .option(...DRY_RUN)
    .details(`
The command runs in a sandbox, with the other node's programs, your working
directory and no network. That node can read and change what you offer until
the command ends. Without a command you get a shell. In a terminal, type
Enter ~ d to detach, and Enter ~ . to hang up.

The exit code is the command's, or 255 if lux9 cpu itself fails.

Examples:
  lux9 mesh allow alpha --cpu           on beta: alpha may run programs there
  lux9 cpu beta -- make test
  lux9 cpu --near /vol/photos -- ./index.sh
  lux9 cpu beta --folder ../lib:ro -- sh -c 'make 2>&1 | tail'
  lux9 cpu beta --detach -- make world  prints a number, such as 7
  lux9 cpu beta --attach 7`)
    .action(cpu);
}

async function cpu(words: string[], options: CpuOptions): Promise<void> {
  dryRunNeeds("--kill", options.kill !== undefined, options);
  const code = await runOn(words, options);
  if (code !== 0) throw Object.assign(new Exit("failed", ""), { code });
}
