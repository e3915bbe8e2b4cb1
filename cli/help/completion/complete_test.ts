import assert from "node:assert/strict";
import { complete } from "./complete.ts";
import { FILES } from "./script.ts";

Deno.test("complete knows commands, options and choices without a node", async () => {
  const cases = {
    "sta": "stat status",
    "--home /somewhere sta": "stat status",
    "help volume cr": "create",
    "ls --j": "--json",
    "completions z": "zsh",
    "completions zsh ": "",
    "translator in": "install inspect",
    "translator ls --g": "--gallery",
    "translator new x --lang ": "ts rust go c",
    "translator new x --dir ": FILES,
    "mesh role beta re": "reader relay",
    "put -r ": FILES,
    "get /data/a ": FILES,
  };
  for (const [line, expected] of Object.entries(cases)) {
    assert.equal((await complete("bash", `lux9 ${line}`, line.split(" ").at(-1)!)).join(" "), expected, line);
  }
});
