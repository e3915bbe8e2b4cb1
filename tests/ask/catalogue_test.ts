import assert from "node:assert/strict";
import type { Command } from "commander";
import { usualArguments } from "../../cli/base/command_line/arguments.ts";
import { rootCommand } from "../../cli/dispatch.ts";
import { Drafter, SLOTS } from "../../faces/ask/draft.ts";
import { INTENTS } from "../../faces/ask/intents/catalogue.ts";
import { commandOf, nameOf } from "../../faces/ask/intents/intent.ts";
import { survey } from "../../faces/ask/names/surroundings.ts";
import { readingOf } from "../../faces/ask/reading.ts";
import { wordsOf } from "../../faces/ask/language/words.ts";

/** The commands without an intent in faces/ask/intents. A request for one gets its page of the manual. */
const NOT_PLANNED = ["ask", "notify"];
const program = await rootCommand(() => true);

function commandIn(argv: readonly string[]): { command: Command; rest: string[] } {
  let command = program;
  let rest = usualArguments(argv, program);
  for (let inner; (inner = command.commands.find((one) => one.name() === rest[0]));) {
    [command, rest] = [inner, rest.slice(1)];
  }
  // `lux9 link FILE` is `lux9 link add FILE`.
  const usual = command.commands.find((one) => one.name() === Reflect.get(command, "_defaultCommandName"));
  return { command: usual ?? command, rest };
}

/** With all of its optional parts, and with none. */
function formsOf(template: string): string[][] {
  return [template.replace(/ \?[^\]]*|[[\]]/g, ""), template.replace(/ \[.*?\]/g, "")].map((form) =>
    form.replace("TERMS", "--read-only --require tpm").split(" ")
  );
}

Deno.test("each plan, and each way back, is a command line that lux9 takes", () => {
  for (const { run, undo } of INTENTS.filter(({ run }) => run !== "help")) {
    for (
      const argv of [run, ...typeof undo === "object" && "run" in undo ? [undo.run] : []].flatMap(formsOf)
    ) {
      const { command, rest } = commandIn(argv);
      assert.ok(command !== program && command.commands.length === 0, `${run}: no such command`);
      const flags = rest.filter((word) => /^-./.test(word) && word !== "--");
      const options = flags.map((flag) =>
        command.options.find(({ short, long }) => flag === short || flag === long)
      );
      assert.ok(options.every(Boolean), `${run}: no such option`);
      assert.ok(
        command.options.every((one) => !one.mandatory || options.includes(one)),
        `${run}: an option is missing`,
      );
      const count = rest.filter((word) => !word.startsWith("-") && word !== "BOUND").length -
        options.filter((one) => one!.required || one!.optional && one!.long === "--net").length;
      const operands = command.registeredArguments;
      assert.ok(count >= operands.filter(({ required }) => required).length, `${run}: too few operands`);
      assert.ok(count <= operands.length || operands.at(-1)?.variadic, `${run}: too many operands`);
    }
  }
});

Deno.test("a plan has --home if its command takes one", async () => {
  const situation = { ...readingOf(wordsOf("x"), []), around: await survey(undefined), now: new Date() };
  const drafter = new Drafter({ ...situation, findLocal: (path) => ({ path }) }, "/h");
  for (const intent of INTENTS.filter(({ run }) => run !== "help")) {
    const { argv } = drafter.draft(intent)?.plan ?? {};
    const takesHome = argv && commandIn(argv).command.options.some(({ long }) => long === "--home");
    assert.equal(argv?.includes("--home"), takesHome, intent.run);
  }
});

Deno.test("every command has an intent, with a name of its own and slots that exist", () => {
  const planned = new Set(INTENTS.map((intent) => commandOf(intent).split(" ")[0]));
  assert.deepEqual(
    program.commands.map((one) => one.name()).filter((name) => !planned.has(name)).sort(),
    NOT_PLANNED,
  );
  assert.equal(new Set(INTENTS.map(nameOf)).size, INTENTS.length);
  for (const { run, says, undo } of INTENTS) {
    const slots =
      `${run} ${says} ${JSON.stringify(undo)}`.replace("HTTPS", "").replace("HTTP", "").match(/[A-Z]{4,}/g) ??
        [];
    assert.deepEqual(slots.filter((slot) => !(slot in SLOTS)), [], run);
  }
});
