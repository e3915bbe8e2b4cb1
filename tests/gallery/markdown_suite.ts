/**
 * The examples of the Markdown specifications against md2html:
 * `LUX9_MARKDOWN_SUITES=folder deno run -A tests/gallery/markdown_suite.ts [MODULE.wasm]`. The folder holds checkouts of
 * commonmark/commonmark-spec and github/cmark-gfm.
 */
import { openSubject, type Outcome, report, unexplained } from "./suite.ts";

export const MARKDOWN_VARIABLE = "LUX9_MARKDOWN_SUITES";

const SPECIFICATIONS = { CommonMark: "commonmark-spec/spec.txt", GFM: "cmark-gfm/test/spec.txt" };
const EXAMPLE = /^`{32} example.*\n([^]*?)^\.\n([^]*?)^`{32}$/gm;

/** Inputs that cannot pass, and why. */
const EXCUSES: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:< ?https?:\/\/foo\.bar(?:\/baz bim| )>|https?:\/\/example\.com|foo@bar\.example\.com)\n$/,
    "GFM's bare links are always on",
  ],
  [
    /^foo <!--(?: not a comment|> foo -->\n\nfoo <!-- foo--->)/,
    "CommonMark 0.31 changed what an HTML comment is",
  ],
  [/<xmp> is disallowed/, "unsafe=true passes all HTML"],
];

export async function runMarkdownSuites(folder: string, module?: string): Promise<Outcome[]> {
  await using subject = openSubject("md2html", module);
  const outcomes: Outcome[] = [];
  for (const [suite, file] of Object.entries(SPECIFICATIONS)) {
    const text = (await Deno.readTextFile(`${folder}/${file}`)).replaceAll("→", "\t");
    for (const [i, [, input, expected]] of [...text.matchAll(EXAMPLE)].entries()) {
      const { stdout, failure } = await subject.run(["unsafe=true"], input);
      const isSame = normalize(stdout) === normalize(expected);
      outcomes.push({
        suite,
        name: `example ${i + 1}`,
        problem: failure ?? (isSame ? undefined : JSON.stringify({ input, stdout, expected })),
        excuse: EXCUSES.find(([pattern]) => pattern.test(input))?.[1],
      });
    }
  }
  return outcomes;
}

/** The specifications write XHTML, give headings no id, and align cells by an attribute that HTML has dropped. */
function normalize(html: string): string {
  return html.replaceAll(" />", ">")
    .replace(/<(h[1-6]) id="[^"]*">/g, "<$1>")
    .replace(/ style="text-align:(\w+)"/g, ' align="$1"');
}

if (import.meta.main) {
  const folder = Deno.env.get(MARKDOWN_VARIABLE);
  if (folder === undefined) throw new Error(`Set ${MARKDOWN_VARIABLE} to the folder of both checkouts`);
  const outcomes = await runMarkdownSuites(folder, Deno.args[0]);
  console.log(report(outcomes));
  Deno.exit(unexplained(outcomes).length > 0 ? 1 : 0);
}
