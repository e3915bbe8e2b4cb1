import assert from "node:assert/strict";
import { rootCommand } from "../dispatch.ts";
import { usualArguments } from "./arguments.ts";
import type { Command } from "./command.ts";

const root = await rootCommand(() => true);
const leavesOf = (command: Command, line: string): [string, Command][] =>
  command.commands.length === 0
    ? [[line, command]]
    : command.commands.flatMap((one) => leavesOf(one, `${line} ${one.name()}`.trim()));
const all = leavesOf(root, "");
const optionOf = ({ options }: Command, flag: string) => options.find(({ long }) => long === flag);
const usual = (line: string) => usualArguments(line.split(" "), root).join(" ");

/** The commands without the flag whose name or summary matches. */
function lacking(flag: string, name: RegExp, summary: RegExp): string[] {
  return all.filter(([, one]) =>
    (name.test(one.name()) || summary.test(one.summary())) && !optionOf(one, flag)
  )
    .map(([line]) => line).sort();
}

Deno.test("--home reaches every command that has a home, from any position, and no command refuses it", () => {
  for (const [line, command] of all) {
    const words = line.split(" ");
    for (let at = 0; at <= words.length; at++) {
      assert.equal(
        usual(words.toSpliced(at, 0, "--home /h").join(" ")),
        optionOf(command, "--home") ? `${line} --home /h` : line,
      );
    }
  }
  assert.equal(usual("--home /h link file"), "link --home /h file");
  assert.equal(usual("--home /h mcp"), "mcp --home /h");
  assert.equal(usual("conflicts --json --home /h"), "conflicts ls --json --home /h");
  assert.equal(usual("image run x -- --home /h"), "image run x -- --home /h");
});

Deno.test("-y is --yes", () => {
  for (const [line, { options }] of all) {
    for (const { short, long } of options) assert.equal(short === "-y", long === "--yes", line);
  }
});

Deno.test("every report has --json", () => {
  // certificate prints PEM, install is a dialogue, and test passes on the output of Deno.
  assert.deepEqual(
    lacking("--json", /^(ls|list|status|info|show|diff|ping|verify)$/, /^(list|show|check|compare|find) /),
    ["certificate", "registry install", "server test"],
  );
});

Deno.test("commands that remove or replace have --dry-run", () => {
  const exceptions = {
    "they lose no data, and the opposite command undoes them": [
      "unmount",
      "mesh deny",
      "server swap",
      "server rollback",
      "update rollback",
    ],
    "it never replaces files, and vault check tries it": ["vault restore"],
    "it keeps files that changed since, and can itself be undone": ["mcp undo"],
    "no dry run yet": [
      "release withdraw",
      "registry withdraw",
      "release rekey",
      "registry rekey",
    ],
  };
  const names =
    /^(rm|mv|cp|put|get|gc|purge|restore|resolve|revert|revoke|deny|leave|forget|withdraw|rekey|swap|apply|rollback|un(do|share|subscribe|install))$/;
  assert.deepEqual(
    lacking("--dry-run", names, /^(remove|delete|replace) /),
    Object.values(exceptions).flat().sort(),
  );
});
