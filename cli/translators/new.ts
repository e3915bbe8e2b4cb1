import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { findTool, type LanguageName, LANGUAGES, newTranslator } from "../../translators/sdk/mod.ts";
import { print, visible } from "../base/output.ts";

interface Options {
  lang: LanguageName;
  dir?: string;
  tree?: boolean;
  inverse?: boolean;
}

export function defineNew(command: Command): void {
  command
    .argument("<name>", "the translator's name, and its folder's unless --dir is given")
    .addOption(
      new Option("--lang <language>", "the language of its source")
        .choices(Object.keys(LANGUAGES))
        .makeOptionMandatory(),
    )
    .option("--tree", "one that shows its input as a directory")
    .addOption(new Option("--inverse", "one whose output can be edited (TypeScript only)").conflicts("tree"))
    .option("--dir <folder>", "an empty or new folder")
    .details(`
The new folder has a small working translator: its source, manifest.yaml, cases.yaml with test inputs and expected
outputs, and build.json with the build command. For a language without a template, write its compiler's command into
build.json.
Python needs no folder: write a file with a function translate(input), and run lux9 translator install FILE.py.

Examples:
  lux9 translator new shout --lang ts
  lux9 translator new ini --lang rust --tree
  lux9 translator new tidy --lang go --dir ~/src/tidy`)
    .action(make);
}

async function make(name: string, { lang, dir = name, tree, inverse }: Options): Promise<void> {
  const kind = tree ? "tree" : inverse ? "inverse" : undefined;
  for (const file of await newTranslator(dir, name, lang, kind)) {
    print(visible(`${dir}/${file}`));
  }
  const { title, tools } = LANGUAGES[lang];
  for (const tool of tools) {
    const { found, detail } = await findTool(tool, dir);
    if (found) continue;
    print(`\nBuilding ${title} needs ${tool.name} (${visible(detail)}):\n  ${tool.install}`);
    break;
  }
  print(`\nNext: cd ${visible(dir)} && lux9 translator build && lux9 translator test`);
}
