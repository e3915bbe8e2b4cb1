import type { Command } from "../base/command_line/command.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, printTable, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { locate } from "../base/paths/locate.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { ask, type DraftOptions, draftsOf } from "./ask.ts";
import { subcommand } from "../base/command_line/subcommands.ts";
import type { Difference, Explanation, Report } from "../../services/policies/mod.ts";

interface Options extends ConnectOptions, DraftOptions {
  json?: boolean;
}

export function define(command: Command): void {
  command.details(`
A policy is a YAML file in /policies. Deny wins, and the owner always passes:

  rules:
    - { deny: read, who: none, path: /data/private, reason: not for guests }
  expect:
    - { who: none, may: read, path: /data/private/plan, is: deny }

Examples:
  lux9 policy test team.yaml
  lux9 policy diff team.yaml
  lux9 put team.yaml /policies/
  lux9 policy explain none read /data/private/plan`);
  const add = (name: string, summary: string, examples: readonly string[]) =>
    withConnectOptions(subcommand(command, name, summary))
      .option("--json", "as JSON")
      .details(`\nExamples:${examples.map((words) => `\n  lux9 policy ${name} ${words}`).join("")}`);

  add("explain", "show which rule decides a request", ["none read /data/plan", "node:beta sync /data"])
    .argument("<who>", "a user, group:NAME, node:NAME or role:NAME")
    .argument("<action>", "walk, read, write, create, remove, setattr, bind, compute, sync, attach or borrow")
    .argument("<path>", "a path in the node's tree or inside a mount; it need not exist")
    .action(explain);
  withDrafts(
    add("diff", "show what drafts would change for whom", ["team.yaml", "--as team.yaml /dev/null"]),
    "<draft...>",
  ).action(diff);
  withDrafts(
    add("test", "check the policies and run their expectations", ["team.yaml", "--agreed mesh.yaml"]),
    "[draft...]",
  ).action(test);
}

function withDrafts(command: Command, argument: string): Command {
  return command
    .argument(argument, "files of this machine; each stands in for the policy of its name")
    .option("--as <name>", "the policy that the draft stands in for")
    .option("--agreed", "the drafts are for /agreed/policies");
}

async function explain(who: string, may: string, given: string, options: Options): Promise<void> {
  const { paths: [path], connectOptions } = await locate([given], options, { prefersHere: true });
  const answer = await ask<Explanation>({ explain: { who, may, path: cleanPath(path) } }, connectOptions);
  if (options.json) return printJson(answer);
  print(`${answer.effect}: ${escapeText(answer.rule)}`);
  for (const alias of answer.aliases) print(`also at: ${escapeText(alias)}`);
  for (const note of answer.notes) print(`note: ${escapeText(note)}`);
}

async function diff(files: string[], options: Options): Promise<void> {
  const drafts = draftsOf(files, options);
  const found = await ask<Difference[]>({ diff: drafts }, options);
  const losses = await ask<string[]>({ losses: drafts }, options);
  for (const loss of losses) warn(`warning: ${escapeText(loss)}`);
  if (options.json) return printJson(found);
  if (found.length === 0) return print("No decision changes");
  const rows = found.map(({ who, path, actions, before, after }) =>
    [who, path, `${before} -> ${after}`, actions.join(", ")].map(escapeText)
  );
  printTable(rows);
}

async function test(files: string[], options: Options): Promise<void> {
  const report = await ask<Report>({ test: draftsOf(files, options) }, options);
  const { rules, expectations, failures, warnings } = report;
  if (options.json) printJson(report);
  else {
    for (const warning of warnings) print(`warning: ${escapeText(warning)}`);
    for (const failure of failures) print(`failed: ${escapeText(failure)}`);
    print(
      `${counted(rules, "rule")} in ${counted(report.files, "file")}, ${
        counted(expectations, "expectation")
      }, ${failures.length} failed`,
    );
  }
  if (failures.length > 0) throw new Exit("failed", "");
}
