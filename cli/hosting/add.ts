import { Option } from "commander";
import { BUILT_IN_SERVERS } from "../../node/config/schema/built_in_servers.ts";
import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { secondsOf } from "../base/command_line/option_values.ts";
import { print, visible } from "../base/output.ts";
import { withConnectOptions } from "../base/connect.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { commandServer, type Options } from "./report.ts";
import { sourceOf } from "./source.ts";
import {
  grantsOf,
  keyAndValue,
  more,
  type SettingFlags,
  unlessEmpty,
  wholeNumber,
  withGrants,
} from "./setting_flags.ts";

interface AddOptions extends Options, SettingFlags {
  needs?: string[];
  at?: string;
  exec?: boolean;
  builtin?: string;
  attach?: string;
  plainFiles?: boolean;
  lazy?: boolean;
  idle?: number;
  spare?: boolean;
  memory?: string;
  cpu?: number;
  processes?: number;
}

const BUILT_IN_NAMES = `${BUILT_IN_SERVERS.slice(0, -1).join(", ")} or ${BUILT_IN_SERVERS.at(-1)}`;

export function defineAdd(command: Command): void {
  withConnectOptions(command)
    .usage("[options] <name> [module | --exec -- program...]")
    .argument("<name>", `the server's name; alone, ${BUILT_IN_NAMES} is that built-in server`)
    .argument("[source...]", "a TypeScript module, or with --exec a program and its arguments")
    .option("--at <path>", "where to mount it, besides /srv/NAME")
    .option("--exec", "run a program that speaks 9P on its standard input and output")
    .option("--attach <tree>", "which of that program's trees to mount")
    .option(
      "--plain-files",
      "that program serves only regular files of this machine: reopen them after a crash",
    )
    .addOption(
      new Option("--builtin <kind>", "run a built-in server under this name").choices(BUILT_IN_SERVERS),
    )
    .option("--option <key=value>", "pass a text to the module, in its context's options", more)
    .option("--needs <server>", "start after this server", more)
    .option("--lazy", "start at the first access")
    .option("--idle <time>", "stop after this time without use, such as 10m", secondsOf)
    .option("--spare", "keep a second process ready, to take over at once after a crash")
    .option("--json", "as JSON");
  withGrants(command)
    .optionsGroup("Limits:")
    .option("--memory <size>", "memory, such as 256M")
    .option("--cpu <percent>", "processor time, in percent of one core", wholeNumber)
    .option("--processes <count>", "processes and threads", wholeNumber)
    .details(`
The server is written to lux9.yaml, and starts with the node from now on. If it cannot start, nothing is added. The node keeps a
copy of a module and its imports: after editing them, run lux9 server swap.

Without grants, a server reads its own code, writes its own state folder, and can reach nothing else.

Examples:
  lux9 server add weather ./weather/main.ts --at /weather
  lux9 server add feeds ./feeds.ts --connect example.org:443 --secret token
  lux9 server add kv --at /kv
  lux9 server add documents --at /docs --option store=/vol/state
  lux9 server add old --at /old --exec -- ./u9fs -a none`)
    .action(add);
}

async function add(name: string, words: string[], given: AddOptions): Promise<void> {
  const source = await sourceOf(words, given.exec);
  if (source && given.builtin) throw new Exit("usage", "--builtin takes no module or program");
  const builtin = source ? undefined : given.builtin ?? name;
  if (builtin !== undefined && !BUILT_IN_SERVERS.some((known) => known === builtin)) {
    throw new Exit(
      "usage",
      `Name the server's module, or write --exec -- PROGRAM. Built in are ${BUILT_IN_SERVERS.join(", ")}`,
    );
  }
  const { needs, lazy, spare, memory, cpu, processes } = given;
  const options = given.option && Object.fromEntries(given.option.map(keyAndValue));
  if (builtin === "documents" && !options?.store) {
    throw new Exit(
      "usage",
      "Name the folder of a volume that is to hold the documents, as in --option store=/vol/state",
    );
  }
  const store = builtin === "documents" ? options!.store = cleanPath(options!.store) : undefined;
  const writeTree = store ? [...new Set([...given.writeTree ?? [], store])] : given.writeTree;
  const entry = {
    ...source,
    builtin,
    at: given.at && cleanPath(given.at),
    aname: given.attach,
    plainFiles: given.plainFiles,
    options,
    needs,
    lazy,
    spare,
    idleSeconds: given.idle,
    openTo: given.openTo,
    grants: unlessEmpty(grantsOf({ ...given, writeTree })),
    limits: unlessEmpty({ memory, cpu, processes }),
  };
  await commandServer(["add", name, JSON.stringify(entry)], given);
  if (store && !given.json) print(visible(`It may read and write ${store}: lux9.yaml has that grant`));
}
