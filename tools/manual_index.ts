/** Writes the index by which `lux9 ask` matches requests against the help and the manual, neither of which it can read itself. */
import type { Command } from "../cli/command_line/command.ts";
import { rootCommand } from "../cli/dispatch.ts";
import { type ManualIndex, termsOf } from "../faces/ask/mod.ts";

const ROOT = new URL("../", import.meta.url);
const TERMS_MAX = 80;
/** A summary or a heading counts as so many sentences. */
const TITLE_REPEATS = 4;

if (import.meta.main) {
  const text = JSON.stringify(await manualIndex(), null, 2);
  await Deno.writeTextFile(new URL("faces/ask/manual_index.json", ROOT), `${text}\n`);
}

export async function manualIndex(): Promise<ManualIndex> {
  const read = (path: string) => Deno.readTextFileSync(new URL(path, ROOT));
  const links = [
    ...read("docs/README.md").matchAll(/\[([^\]]+)\]\(((?:how-to|reference|tutorials)\/[\w-]+\.md)/g),
  ];
  const pages = [...Map.groupBy(links, ([, , path]) => `docs/${path}`)]
    .map(([path, links]) => ({
      path,
      labels: links.map(([, label]) => label),
      lines: read(path).replace(/\]\(.*?\)/g, "").split("\n"),
    }));
  const allLines = pages.flatMap(({ lines }) => lines);
  const below = (parent: Command, prefix: string): [string, string[]][] =>
    parent.commands.flatMap((command) => {
      const name = prefix + command.name();
      const mention = new RegExp(`(lux9 |\`)${name}[ \`]`);
      let help = "";
      command.configureOutput({ writeOut: (text) => void (help += text) }).outputHelp();
      const lines = [
        ...stressed([`${name} ${command.summary()}`]),
        ...help.split("\n"),
        ...allLines.filter((line) => line[0] !== "$" && mention.test(line)),
      ];
      return [[name, lines], ...below(command, `${name} `)];
    });
  return {
    commands: weighed(below(await rootCommand(() => true), "")),
    pages: weighed(
      pages.map((
        { path, labels, lines },
      ) => [path, [
        ...stressed([
          ...stressed([...labels, lines[0]]),
          ...lines.filter((line) => line.startsWith("##")),
        ]),
        ...lines,
      ]]),
      12,
    ),
  };
}

function stressed(lines: readonly string[]): string[] {
  return lines.flatMap((line) => Array(TITLE_REPEATS).fill(line));
}

/** The strongest terms of each text by BM25, whose k1 is `saturation`. */
function weighed(texts: readonly [string, string[]][], saturation = 2): Record<string, string> {
  const terms = texts.map(([, lines]) => lines.flatMap(termsOf));
  const holders = Map.groupBy(terms.flatMap((all) => [...new Set(all)]), String);
  const meanLength = terms.flat().length / terms.length;
  return Object.fromEntries(terms.map((all, at) => {
    const weights = [...Map.groupBy(all, String)].map(([term, { length }]) => {
      const share = length / (length + saturation * (0.5 + 0.5 * all.length / meanLength));
      return [term, Math.round(10 * share * Math.log(1 + texts.length / holders.get(term)!.length))] as const;
    });
    return [
      texts[at][0],
      weights.sort((a, b) => b[1] - a[1]).slice(0, TERMS_MAX).map((pair) => pair.join(":")).join(" "),
    ];
  }));
}
