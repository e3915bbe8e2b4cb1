import type { Command } from "../base/command_line/command.ts";
import { NineError } from "../../os/mod.ts";
import { VOLUME_NAME, VOLUME_NAME_PROBLEM } from "../../node/home/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, shellWord, visible } from "../base/output.ts";
import { linkLibrary } from "./link_library.ts";

const MAIN = `import { document, files, NineError } from "lux9";

let name = "world";

export default files({
  // A function is a file. It is called for each reader.
  greeting: () => \`Hello, \${name}!\\n\`,

  // A document holds a value. Its write gets the whole new text.
  name: document({
    read: () => \`\${name}\\n\`,
    write(text) {
      if (text.trim() === "") throw new NineError("EINVAL", "Write a name");
      name = text.trim();
    },
  }),
});

// In a swap, the next version's restore gets what this version's save returns.
export const save = () => ({ name });
export function restore(state: { name: string }) {
  name = state.name;
}
`;

const TEST = `import assert from "node:assert/strict";
import { connect } from "lux9";
import server from "./main.ts";

Deno.test("the greeting has the name that was written", async () => {
  await using tree = await connect(server);
  await tree.writeFile("/name", "Ada\\n");
  assert.equal(await tree.readText("/greeting"), "Hello, Ada!\\n");
  await assert.rejects(tree.writeFile("/name", "\\n"), { code: "EINVAL" });
});
`;

export function defineNew(command: Command): void {
  command
    .argument("<name>", "the server's name, and its folder's unless --dir is given")
    .option("--dir <folder>", "an empty or new folder")
    .details(`
The folder gets main.ts, main_test.ts, and a deno.json that tells an editor where "lux9" is. All three can be committed:
on another machine, lux9 server test links the project to the Lux9 that is installed there.

Examples:
  lux9 server new weather
  lux9 server new weather --dir ~/src/weather`)
    .action(make);
}

async function make(name: string, { dir = name }: { dir?: string }): Promise<void> {
  if (!VOLUME_NAME.test(name)) {
    throw new Exit("usage", `The server's name ${JSON.stringify(name)} ${VOLUME_NAME_PROBLEM}`);
  }
  await Deno.mkdir(dir, { recursive: true });
  for await (const entry of Deno.readDir(dir)) {
    throw new NineError(
      "EEXIST",
      `${dir} is not empty (${entry.name} is in it): choose another folder with --dir`,
    );
  }
  const files = {
    "main.ts": MAIN,
    "main_test.ts": TEST,
    "deno.json": `${JSON.stringify({ imports: await linkLibrary(dir), exclude: [".lux9/"] }, null, 2)}\n`,
  };
  for (const [file, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${dir}/${file}`, text, { createNew: true });
    print(visible(`${dir}/${file}`));
  }
  print(`\nTest it:  lux9 server test ${visible(shellWord(dir))}`);
  print(`Run it:   lux9 server add ${name} ${visible(shellWord(`${dir}/main.ts`))} --at /${name}`);
}
