/**
 * Public test files against yaml2json, toml2json, xlsx, thumbnail and pdf2text:
 * `LUX9_FORMAT_SUITES=folder deno run -A tests/gallery/format_suites.ts [MODULE…]`. The folder holds checkouts of
 * yaml/yaml-test-suite, toml-lang/toml-test, tafia/calamine, image-rs/image-png, recurser/exif-orientation-examples and
 * py-pdf/sample-files.
 */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { type GalleryNode, galleryNode, output, reference, Refusal } from "./gallery_node.ts";
import { type Outcome, report, unexplained } from "./suite.ts";

export const FORMAT_VARIABLE = "LUX9_FORMAT_SUITES";

/** The suite, the example, and how the result differs. */
type Result = readonly [string, string, string | undefined];
type Suite = (node: GalleryNode, folder: string) => AsyncIterable<Result>;

const SUITES: Readonly<Record<string, Suite>> = { yaml2json, toml2json, xlsx, thumbnail, pdf2text };

/** Examples that cannot pass, and why. */
const EXCUSES: readonly (readonly [RegExp, string])[] = [
  [/^invalid\/encoding\/(?:bad-|bom-|utf16)/, "text is read in the encoding that it was saved in"],
  [/^tbbn0g04/, "Pillow misses the transparent grey of a picture with 4 bits"],
  [/^strict_iso_paths\./, "openpyxl finds no sheet in a workbook of the strict kind"],
  [/^habibi/, "pdftotext -raw leaves Arabic in the order of the page"],
  [/^(?:imagemagick-images|unreadablemetadata)\./, "pdf2text finds text where pdftotext finds none"],
  [/^libreoffice-form\./, "pdf2text adds the names of form fields that it cannot draw"],
  [/^GeoTopo/, "formulas and footnote marks are cut into other words, and some symbols have no letter"],
];

export async function runFormatSuites(folder: string, modules = Object.keys(SUITES)): Promise<Outcome[]> {
  await using node = await galleryNode();
  const outcomes: Outcome[] = [];
  for (const module of modules) {
    for await (const [suite, name, problem] of SUITES[module](node, folder)) {
      outcomes.push({ suite, name, problem, excuse: EXCUSES.find(([pattern]) => pattern.test(name))?.[1] });
    }
  }
  return outcomes;
}

async function* yaml2json(node: GalleryNode, folder: string): AsyncIterable<Result> {
  for (const file of files(join(folder, "yaml-test-suite/src"), /\.yaml$/)) {
    let json: string | undefined;
    for (const [i, example] of parse(await Deno.readTextFile(file)).entries()) {
      if (example.skip) break;
      // An example inherits the fields that it does not have.
      json = "json" in example ? example.json ?? undefined : json;
      if (!example.fail && json === undefined) continue;
      // The suite writes white space with visible signs.
      const input = example.yaml.replaceAll("␣", " ").replace(/—*»/g, "\t").replaceAll("←", "\r")
        .replaceAll("⇔", "\ufeff").replaceAll("↵", "").replace(/∎\n$/, "");
      const came = await node.read(`/x/yaml2json:compact=true${await node.put(input)}`);
      const name = `${basename(file, ".yaml")}/${i}`;
      if (example.fail) yield ["YAML, to refuse", name, came instanceof Refusal ? undefined : "accepted"];
      else {
        yield [
          "YAML",
          name,
          judge(came, (text) => isDeepStrictEqual(values(text), values(json || "null"))),
        ];
      }
    }
  }
}

/** Of JSON values that follow each other, each beginning in the first column. */
function values(text: string): unknown[] {
  return text.trim().split(/\n(?=[^\s\]}])/).map((value) => JSON.parse(value));
}

async function* toml2json(node: GalleryNode, folder: string): AsyncIterable<Result> {
  const tests = join(folder, "toml-test/tests");
  for (const name of (await Deno.readTextFile(join(tests, "files-toml-1.1.0"))).match(/^.*\.toml$/gm)!) {
    const came = await node.read(`/x/toml2json${await node.put(await Deno.readFile(join(tests, name)))}`);
    if (name.startsWith("invalid/")) {
      yield ["TOML, to refuse", name, came instanceof Refusal ? undefined : "accepted"];
      continue;
    }
    const tagged = JSON.parse(await Deno.readTextFile(join(tests, name.replace(/toml$/, "json"))));
    yield ["TOML", name, judge(came, (text) => matchesTagged(JSON.parse(text), tagged))];
  }
}

/** toml-test writes a scalar as `{type, value}`. */
function matchesTagged(came: unknown, tagged: Record<string, unknown>): boolean {
  const { type, value } = tagged;
  if (typeof type !== "string" || typeof value !== "string") {
    const fields = came as Record<string, unknown>;
    return Array.isArray(came) === Array.isArray(tagged) &&
      Object.keys(fields).length === Object.keys(tagged).length &&
      Object.entries(tagged).every(([key, inner]) => matchesTagged(fields[key], inner as typeof tagged));
  }
  if (type === "string") return came === value;
  if (type === "bool") return came === (value === "true");
  if (/inf|nan/.test(value)) return String(came).replace(/^\+|^-(?=nan)/, "") === value.replace(/^\+/, "");
  if (type === "integer" || type === "float") return came === Number(value);
  const shortest = (time: string) =>
    time.replace(/(\.\d*?)0+(?!\d)/, "$1").replace(/(?<=\d\d:\d\d):00\.?(?![\d.])/, "");
  return shortest(String(came)) === shortest(value);
}

async function* xlsx(node: GalleryNode, folder: string): AsyncIterable<Result> {
  const paths = files(join(folder, "calamine/tests"), /\.xls[xm]$/);
  const pairs = [];
  for (const path of paths) {
    const members = await node.members(`/x/xlsx:stored=true${await node.put(await Deno.readFile(path))}`);
    pairs.push([path, members instanceof Refusal ? null : members]);
  }
  for (
    const [i, problem] of (await reference<(string | null | false)[]>("compare_workbooks", pairs)).entries()
  ) {
    if (problem !== false) yield ["workbooks", basename(paths[i]), problem ?? undefined];
  }
}

async function* thumbnail(node: GalleryNode, folder: string): AsyncIterable<Result> {
  const sets = [
    ["PngSuite", "image-png/tests/pngsuite", 32],
    ["EXIF", "exif-orientation-examples", 256],
  ] as const;
  for (const [suite, place, size] of sets) {
    const pairs: [string, string][] = [];
    for (const path of files(join(folder, place), /\.(png|jpg)$/)) {
      const came = await node.read(`/x/thumbnail:${size}${await node.put(await Deno.readFile(path))}`);
      const name = basename(path);
      const refusal = came instanceof Refusal ? came.message : undefined;
      if (name.startsWith("x")) yield [`${suite}, to refuse`, name, refusal ? undefined : "accepted"];
      else if (came instanceof Refusal) yield [suite, name, refusal];
      else pairs.push([path, came.toBase64()]);
    }
    for (
      const [i, problem] of (await reference<(string | null)[]>("compare_thumbnails", pairs, size)).entries()
    ) {
      yield [suite, basename(pairs[i][0]), problem ?? undefined];
    }
  }
}

/** Programs order a page's text differently, so the words are compared as sets. */
async function* pdf2text(node: GalleryNode, folder: string): AsyncIterable<Result> {
  const words = (text: string) => new Set(text.normalize("NFKC").match(/[\p{L}\p{N}]+/gu));
  for (const path of files(join(folder, "sample-files"), /\.pdf$/)) {
    const password = path.includes("password") ? "openpassword" : "";
    const wanted = words(await output("pdftotext", "-raw", "-upw", password, path, "-"));
    const came = await node.read(
      `/x/pdf2text:partial=true:password=${password}${await node.put(await Deno.readFile(path))}`,
    );
    const isClose = (text: string) =>
      wanted.intersection(words(text)).size >= 0.95 * wanted.union(words(text)).size;
    yield ["PDF", basename(path), judge(came, isClose)];
  }
}

function judge(came: Uint8Array | Refusal, isRight: (text: string) => boolean): string | undefined {
  if (came instanceof Refusal) return came.message;
  const text = new TextDecoder().decode(came);
  return isRight(text) ? undefined : `came ${JSON.stringify(text.slice(0, 200))}`;
}

function files(folder: string, pattern: RegExp): string[] {
  const all = readdirSync(folder, { recursive: true, encoding: "utf8" });
  return all.filter((name) => pattern.test(name)).sort().map((name) => join(folder, name));
}

if (import.meta.main) {
  const folder = Deno.env.get(FORMAT_VARIABLE);
  if (folder === undefined) throw new Error(`Set ${FORMAT_VARIABLE} to the folder of the checkouts`);
  const outcomes = await runFormatSuites(folder, Deno.args.length > 0 ? Deno.args : undefined);
  console.log(report(outcomes));
  Deno.exit(unexplained(outcomes).length > 0 ? 1 : 0);
}
