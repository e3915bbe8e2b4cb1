/**
 * Public CSV suites against csv2json: `LUX9_CSV_SUITES=folder deno run -A tests/translators/csv_suites.ts`. The folder has
 * checkouts of max-mapper/csv-spectrum, sineemore/csv-test-data and ws-garcia/CSVsniffer. Prints counts and each miss.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { runOnV8 } from "../../translators/gallery/testing/v8_wasi_fixture.ts";

interface Outcome {
  readonly name: string;
  readonly passed: boolean;
  readonly said: string;
}

const folder = Deno.env.get("LUX9_CSV_SUITES");
if (folder === undefined) {
  console.error("Set LUX9_CSV_SUITES to the folder with csv-spectrum, csv-test-data and CSVsniffer");
  Deno.exit(2);
}
const module = await Deno.readFile(join(galleryFolder("csv2json"), "module.wasm"));
report("csv-spectrum", withAnswers(join(folder, "csv-spectrum/csvs"), () => true));
report("csv-test-data", withAnswers(join(folder, "csv-test-data/csv"), (name) => name.includes("header-")));
report("delimiters of Pollock", delimiters(join(folder, "CSVsniffer/CSV"), "Dialect_annotations.txt"));
report(
  "delimiters of W3C CSVW",
  delimiters(join(folder, "CSVsniffer/W3C-CSVW"), "W3C-CSVW-Dialect_annotations.txt"),
);

/** Each file gives the JSON of its name. One without JSON must be refused. */
function withAnswers(files: string, hasHeader: (name: string) => boolean): Outcome[] {
  return readdirSync(files).sort().map((name) => {
    const answer = join(files, "../json", `${basename(name, ".csv")}.json`);
    const { json, said } = convert(join(files, name), [`header=${hasHeader(name)}`]);
    const expected = existsSync(answer) ? JSON.parse(readFileSync(answer, "utf8")) : undefined;
    return { name, said, passed: isDeepStrictEqual(json && JSON.parse(json), expected) };
  });
}

/** Each file is read, and gives the same rows by sniffing as with its annotated delimiter. */
function delimiters(files: string, annotations: string): Outcome[] {
  const characters: Record<string, string> = { vslash: "|", colon: ":", nsign: "#" };
  return readFileSync(join(files, "..", annotations), "utf8").split(/\r?\n/).flatMap((line) => {
    const [name, , delimiter] = line.split("|");
    const file = join(files, name);
    if (delimiter === undefined || !existsSync(file)) return [];
    const { json, said } = convert(file, ["header=false"]);
    const expected = convert(file, ["header=false", `delimiter=${characters[delimiter] ?? delimiter}`]);
    return [{ name: `${name} (${delimiter})`, said, passed: json !== undefined && json === expected.json }];
  });
}

function convert(file: string, args: readonly string[]): { json: string | undefined; said: string } {
  const { exitCode, stdout, stderr } = runOnV8(module, args, readFileSync(file));
  const utf8 = new TextDecoder();
  return { json: exitCode === 0 ? utf8.decode(stdout) : undefined, said: utf8.decode(stderr).trim() };
}

function report(suite: string, outcomes: readonly Outcome[]): void {
  const missed = outcomes.filter(({ passed }) => !passed);
  console.log(`${suite}: ${outcomes.length - missed.length} of ${outcomes.length}`);
  for (const { name, said } of missed) {
    console.log(`  ${name}: ${said.replaceAll("\n", " / ") || "no message"}`);
  }
}
