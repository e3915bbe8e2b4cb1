import type { Command } from "../base/command_line/command.ts";
import { askServers, type ServerRow } from "../../faces/client/control/mod.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, visible } from "../base/output.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import type { Options } from "./report.ts";
import {
  grantsOf,
  keyAndValue,
  more,
  type SettingFlags,
  unlessEmpty,
  wholeNumber,
  withGrants,
} from "./setting_flags.ts";
import { noteExposed } from "./note_exposed.ts";

interface SetOptions
  extends Options, SettingFlags, Partial<Record<"memory" | "cpu" | "processes", string | number>> {
  rm?: boolean;
}

export function defineSet(command: Command): void {
  const numberOrNone = (text: string) => text === "none" ? text : wholeNumber(text);
  withConnectOptions(command)
    .argument("<server>", "its name")
    .option("--option <key=value>", "set an option; with --rm, give only its key", more)
    .option("--rm", "take the named grants and options away")
    .option("--json", "as JSON")
    .option(...DRY_RUN);
  withGrants(command)
    .optionsGroup("Limits (none lifts one):")
    .option("--memory <size>", "memory, such as 256M")
    .option("--cpu <percent>", "processor time, in percent of one core", numberOrNone)
    .option("--processes <count>", "processes and threads", numberOrNone)
    .details(`
Settings that you do not name stay as they are. The change is written to lux9.yaml. If it needs a new process, the server is
swapped: it keeps its code, its saved state and its clients.

Examples:
  lux9 server set weather --option city=Rome --connect example.org:443
  lux9 server set weather --open-to peers
  lux9 server set weather --rm --option city --connect example.org:443`)
    .action(set);
}

async function set(name: string, given: SetOptions): Promise<void> {
  const limit = (value: unknown) => value === "none" ? null : value;
  const option = (text: string) => keyAndValue(given.rm ? `${text}=` : text);
  const change = {
    options: given.option && Object.fromEntries(given.option.map(option)),
    openTo: given.openTo,
    grants: unlessEmpty(grantsOf(given)),
    limits: unlessEmpty({
      memory: limit(given.memory),
      cpu: limit(given.cpu),
      processes: limit(given.processes),
    }),
  };
  if (!unlessEmpty(change)) {
    throw new Exit("usage", "Name a grant, option or limit: lux9 help server set lists them");
  }
  if (given.rm && change.limits) {
    throw new Exit("usage", "--rm takes no limit: lift one with none, as in --memory none");
  }
  await using tree = await connectToNode(given);
  const words = [given.dryRun ? "check-set" : "set", name, JSON.stringify({ ...change, remove: given.rm })];
  const answer = await askServers<ServerRow & { changed: Record<string, unknown> }>(tree, words);
  const lines = Object.entries(answer.changed).map(([key, value]) =>
    `${key} of ${name} to ${value === null ? "none" : JSON.stringify(value)}`
  );
  if (given.dryRun) return would(lines.map((line) => `set ${line}`), given.json);
  if (lines.length > 0) await noteExposed(tree, answer);
  if (given.json) return printJson(answer);
  if (lines.length === 0) print(visible(`${name} has these settings already`));
  for (const line of lines) print(visible(`Set ${line}`));
}
