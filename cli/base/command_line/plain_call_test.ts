import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Command } from "./command.ts";
import { usualArguments } from "./arguments.ts";
import { COMMANDS } from "../../commands.ts";
import { PLAIN_COMMANDS, plainCall } from "./plain_call.ts";

fc.configureGlobal({ seed: 1 });

const WORDS = ["/a", "b", "", "help", "5", "-", "--", "-5", "-V", "-h", "-la", "-rf", "--home=x", "tcp!h!1"];

function programWith(name: string, define: (command: Command) => void): Command {
  const program = new Command("lux9").version("1").exitOverride().configureOutput({
    writeOut() {},
    writeErr() {},
  });
  define(program.command(name));
  return program;
}

for (const name of PLAIN_COMMANDS) {
  Deno.test(`plainCall: ${name} gets the arguments that commander would give it`, async () => {
    const { define } = await COMMANDS.find((row) => row.name === name)!.load();
    const [{ options, registeredArguments }] = programWith(name, define).commands;
    assert.ok(!registeredArguments.some((one) => one.parseArg), "plainCall calls no parsers");
    const flags = options.flatMap(({ short, long }) => [short, long]).filter((flag) => flag !== undefined);
    const word = fc.oneof(fc.constantFrom(...flags), fc.constantFrom(...WORDS), fc.constant("/path"));
    const before = fc.constantFrom<string[]>([], [], ["--home", "h"], ["-a", "h:1"], ["help"]);
    let compared = 0;
    await fc.assert(
      fc.asyncProperty(before, fc.array(word, { maxLength: 4 }), async (before, after) => {
        const typed = [...before, name, ...after];
        const call = await plainCall(typed);
        if (!call) return;
        const program = programWith(name, define);
        let expected: unknown[] = [];
        // The last argument is the Command, which plainCall does not have.
        program.commands[0].action((...args) => void (expected = args.slice(0, -1)));
        program.parse(usualArguments(typed, program), { from: "user" });
        assert.deepEqual([...call.operands, call.options], expected);
        assert.ok(call.action.length <= expected.length);
        compared++;
      }),
      { numRuns: 500 },
    );
    assert.ok(compared > 10, `only ${compared} lines were plain`);
  });
}
