import type { Command } from "../base/command_line/command.ts";
import { defineAdd } from "./add.ts";
import { defineRestart, defineStart, defineStop } from "./life.ts";
import { defineList } from "./list.ts";
import { defineLogs } from "./logs.ts";
import { defineNew } from "./new.ts";
import { defineRemove } from "./remove.ts";
import { defineSecret } from "./secret.ts";
import { defineRollback, defineSwap } from "./swap.ts";
import { defineTest } from "./run_tests.ts";
import { defineSet } from "./set.ts";
import { defineExport, defineImport } from "./transfer.ts";

/** In the order in which a server's author needs them. */
const COMMANDS: readonly (readonly [string, string, (command: Command) => void])[] = [
  ["new", "make a folder with a working server and its test", defineNew],
  ["test", "check the types of a server and run its tests", defineTest],
  ["add", "run a server under the node, and mount it", defineAdd],
  ["swap", "replace a running server by a new version", defineSwap],
  ["rollback", "swap a server back to its previous version", defineRollback],
  ["set", "change a server's grants, options and limits", defineSet],
  ["ls", "list the servers", defineList],
  ["logs", "print a server's output, starts and exits", defineLogs],
  ["restart", "restart a server", defineRestart],
  ["stop", "stop a server", defineStop],
  ["start", "start a stopped server", defineStart],
  ["export", "write a server's state to an archive", defineExport],
  ["import", "replace a server's state by an exported one", defineImport],
  ["rm", "stop a server, and remove it from lux9.yaml", defineRemove],
  ["secret", "store a secret that servers can be granted", defineSecret],
];

export function define(command: Command): void {
  command.details(`
A server is a program that serves files: a TypeScript module, or any program that speaks 9P. The node runs it in a confined
process of its own, and restarts it when it crashes or hangs.

Examples:
  lux9 server new weather
  lux9 server add weather ./weather/main.ts --at /weather
  lux9 server add kv --at /kv
  lux9 help server add`);
  for (const [name, summary, define] of COMMANDS) {
    const description = summary[0].toUpperCase() + summary.slice(1);
    define(command.command(name).summary(summary).description(description));
  }
}
