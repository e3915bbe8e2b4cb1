import assert from "node:assert/strict";
import { argvOf, commandOf, splitComment, withTarget } from "./lux9_command.ts";

Deno.test("a command keeps its words when it gets a target", () => {
  for (
    const name of [
      "plain",
      "a  b",
      "it's",
      "a # b",
      "&&",
      "a\\b",
      "a\\x41",
      "می\u200cخواهم",
      "a\nb'",
      "$'a'",
      "",
    ]
  ) {
    const command = withTarget(commandOf("folder", "scan", name), { home: name });
    assert.deepEqual(splitComment(`${command} # it's a hint`), { command, comment: "it's a hint" });
    assert.deepEqual(argvOf(command), ["lux9", "folder", "scan", name, "--home", name]);
  }
});

Deno.test("withTarget reaches each command of a line, and leaves those for other machines", () => {
  const home = "/h";
  assert.equal(
    withTarget("lux9 a && lux9 b # hint", { home }),
    "lux9 a --home /h && lux9 b --home /h # hint",
  );
  assert.equal(withTarget("lux9 rm -- -a", { home }), "lux9 rm --home /h -- -a");
  for (const command of ["lux9 up # on nas", "du /", "lux9 certificate a"]) {
    assert.equal(withTarget(command, { home }), command);
  }
});
