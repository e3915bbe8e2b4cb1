/** Writes the index by which `lux9 ask` matches requests against the help and the manual, neither of which it can read itself. */
import type { Command } from "../cli/base/command_line/command.ts";
import { rootCommand } from "../cli/dispatch.ts";
import { intentWords, type ManualIndex, termsOf } from "../faces/ask/mod.ts";

const ROOT = new URL("../", import.meta.url);
const TERMS_MAX = 80;
/** A summary or a heading counts as so many sentences. */
const TITLE_REPEATS = 4;
const INTENT_REPEATS = 3;
/** BM25's k1. */
const SATURATION = 12;
/** Added to the length of a text and to the summed shares of a term, so that one chance occurrence says little. */
const SMOOTHING = { length: 100, share: 0.002 };
const WEIGHT_MIN = 6;

/** How often each term occurs. */
type Counts = Map<string, number>;

if (import.meta.main) {
  const text = JSON.stringify(await manualIndex(), null, 2);
  await Deno.writeTextFile(new URL("faces/ask/manual_index.json", ROOT), `${text}\n`);
}

export async function manualIndex(): Promise<ManualIndex> {
  const read = (path: string) => Deno.readTextFileSync(new URL(path, ROOT));
  const links = [
    ...read("docs/README.md").matchAll(/\[([^\]]+)\]\(((?:how-to|reference|guide)\/[\w-]+\.md)/g),
  ];
  const pages = [...Map.groupBy(links, ([, , path]) => `docs/${path}`)]
    .map(([path, links]) => ({
      path,
      labels: links.map(([, label]) => label),
      lines: read(path).replace(/\]\(.*?\)/g, "").split("\n"),
    }));
  const manual = pages.filter(({ path }) => !path.endsWith("/commands.md")).flatMap(({ lines }) => lines);
  return {
    commands: likelihoods(commandTerms(await rootCommand(() => true), manual.join("\n").split(/^(?=#)/m))),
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
    ),
    sections: weighed(pages.filter(({ path }) => path.startsWith("docs/guide/")).flatMap(sectionsOf)),
  };
}

/** The lines of each section of a page, under the key `PATH#HEADING`. */
function sectionsOf({ path, lines }: { path: string; lines: string[] }): [string, string[]][] {
  return lines.join("\n").split(/^## /m).slice(1).map((section) => {
    const [heading, ...body] = section.split("\n");
    return [`${path}#${heading}`, [...stressed(stressed([heading])), ...body]];
  });
}

/** The terms of each command's help and intents, and of the sections that name it. A section is divided among its commands. */
function commandTerms(root: Command, sections: readonly string[]): Map<string, Counts> {
  const commands = new Map<string, Counts>(root.commands.map((command) => [command.name(), new Map()]));
  const add = (name: string, terms: readonly string[], weight: number) => {
    const counts = commands.get(name)!;
    for (const term of terms) counts.set(term, (counts.get(term) ?? 0) + weight);
  };
  for (const command of root.commands) {
    add(command.name(), helpLines(command).flatMap(termsOf), 1);
    add(command.name(), intentWords(command.name()).flatMap(termsOf), INTENT_REPEATS);
  }
  for (const section of sections) {
    const names = section.match(/(?<=lux9 |`)[a-z-]+(?=[ `]|$)/gm)?.filter((name) => commands.has(name)) ??
      [];
    const [heading, ...lines] = section.split("\n");
    const terms = [...stressed([heading]), ...lines.filter((line) => line[0] !== "$")].flatMap(termsOf);
    for (const name of names) add(name, terms, 1 / (1 + names.length));
  }
  return commands;
}

function helpLines(command: Command): string[] {
  let help = "";
  command.configureOutput({ writeOut: (text) => void (help += text) }).outputHelp();
  return [
    ...stressed([`${command.name()} ${command.summary()}`]),
    ...help.split("\n"),
    ...command.commands.flatMap(helpLines),
  ];
}

/** Query likelihood: a term weighs the logarithm of how much likelier it is in this command's texts than in those of all. */
function likelihoods(commands: ReadonlyMap<string, Counts>): Record<string, string> {
  const sums: Counts = new Map();
  const shares = [...commands].map(([name, counts]) => {
    const length = counts.values().reduce((sum, count) => sum + count, SMOOTHING.length);
    for (const [term, count] of counts) sums.set(term, (sums.get(term) ?? SMOOTHING.share) + count / length);
    return { name, counts, length };
  });
  return Object.fromEntries(shares.map(({ name, counts, length }) => [
    name,
    [...counts].flatMap(([term, count]) => {
      const weight = Math.round(10 * Math.log1p(count / length / sums.get(term)! * commands.size / 2));
      return weight >= WEIGHT_MIN ? `${term}:${weight}` : [];
    }).sort().join(" "),
  ]));
}

function stressed(lines: readonly string[]): string[] {
  return lines.flatMap((line) => Array(TITLE_REPEATS).fill(line));
}

/** The strongest terms of each text by BM25. */
function weighed(texts: readonly [string, string[]][]): Record<string, string> {
  const terms = texts.map(([, lines]) => lines.flatMap(termsOf));
  const holders = Map.groupBy(terms.flatMap((all) => [...new Set(all)]), String);
  const meanLength = terms.flat().length / terms.length;
  return Object.fromEntries(terms.map((all, at) => {
    const weights = [...Map.groupBy(all, String)].map(([term, { length }]) => {
      const share = length / (length + SATURATION * (0.5 + 0.5 * all.length / meanLength));
      return [term, Math.round(10 * share * Math.log(1 + texts.length / holders.get(term)!.length))] as const;
    });
    return [
      texts[at][0],
      weights.sort((a, b) => b[1] - a[1]).slice(0, TERMS_MAX).map((pair) => pair.join(":")).join(" "),
    ];
  }));
}
