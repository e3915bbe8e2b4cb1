import assert from "node:assert/strict";
import { rootCommand } from "../../dispatch.ts";
import { Command, fitted } from "./command.ts";

Deno.test("the help of every command fits 80 columns", async () => {
  const tooLong: string[] = [];
  const look = (command: Command) => {
    let help = "";
    command.configureOutput({ writeOut: (text) => help += text }).outputHelp();
    tooLong.push(...help.split("\n").filter((line) => line.length > 80));
    for (const below of command.commands) look(below);
  };
  look(await rootCommand(() => true));
  assert.deepEqual(tooLong, []);
});

Deno.test("fitted breaks long paragraphs, and keeps examples and the breaks between short lines", () => {
  const text = "one two three\nfour five\n\nsix\nseven\n\nExamples:\n  lux9 and so on";
  assert.equal(fitted(text, 10), "one two\nthree four\nfive\n\nsix\nseven\n\nExamples:\n  lux9 and so on");
});

Deno.test("help lists a command's own options before the common ones", () => {
  const command = new Command("share").option("--home <dir>").option("--with <nodes>").option("--sync");
  assert.deepEqual(command.helpInformation().match(/--\w+/g), ["--with", "--sync", "--home", "--help"]);
});
