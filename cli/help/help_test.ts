import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { COMMANDS } from "../commands.ts";
import { rootCommand } from "../dispatch.ts";
import { GUESSES, guessText, helpText, TOPICS } from "./help.ts";

Deno.test("the help fits one screen with a prompt, and its topics have every command", async () => {
  const short = (await rootCommand(() => false)).helpInformation();
  assert.ok(short.split("\n").length <= 24);
  const lines = stripVTControlCharacters(short + helpText(["help", "--all"])).split("\n");
  assert.deepEqual(lines.filter((line) => line.length > 80), []);
  for (const { name, group } of COMMANDS) {
    assert.ok(helpText(["help", group])!.includes(`\n  ${name} `), name);
    assert.ok(!TOPICS.includes(name), `a topic hides the help of ${name}`);
  }
});

Deno.test("guessed words point to commands that exist", () => {
  assert.match(guessText("undelete")!, /lux9 restore/);
  for (const line of GUESSES.flatMap(([, commands]) => commands)) {
    assert.ok(COMMANDS.some(({ name }) => name === line.split(" ")[0]), line);
  }
});
