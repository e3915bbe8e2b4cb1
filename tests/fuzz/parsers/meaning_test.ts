/** Generated inputs whose meaning is known, or is judged by another program. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { IgnoreRules } from "../../../services/folders/sync/ignore/ignore_rules.ts";
import { which } from "../../interop/command.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { Random } from "../random.ts";
import { SEED, TIMES } from "./inputs.ts";
import { runModule } from "./modules.ts";

/** git departs from gitignore(5) for other runs of asterisks than a whole `**`. A slash in a set or after `\` has no stated meaning. */
const UNDOCUMENTED = /[^/\n]\*\*|\[.*\/.*]|\\\//;

const some = <T>(random: Random, most: number, make: () => T): T[] =>
  Array.from({ length: 1 + random.below(most) }, make);

interopTest(
  "random ignore files ignore the same paths as in git",
  which("git") ? undefined : "needs git",
  () =>
    inFolder(async (cwd) => {
      const random = new Random(SEED);
      const parts = [..."aab//**?![]-\\ #", "**/", "/**", "[a-b]", "[!a]", "[[:alpha:]]", "\\\\"];
      const paths = [
        "a",
        "b",
        "ab",
        "a ",
        "a\\",
        "!",
        "-",
        "]",
        "a/a",
        "a/b",
        "b/a",
        "ab/b",
        "a/b/a",
        "b/a/ab",
      ];
      const texts = Array.from(
        { length: 300 * TIMES },
        () => some(random, 3, () => some(random, 4, () => random.pick(parts)).join("")).join("\n"),
      ).filter((text) => !UNDOCUMENTED.test(text));
      texts.push("a\\\\ ");
      for (const [i, text] of texts.entries()) {
        await Deno.mkdir(`${cwd}/${i}`);
        await Deno.writeTextFile(`${cwd}/${i}/.gitignore`, text);
      }
      const input = texts.flatMap((_, i) => paths.map((path) => `${i}/${path}\0`)).join("");
      await Deno.writeTextFile(`${cwd}/paths`, input);
      const script = "git init -q . && git -c core.excludesFile=/dev/null check-ignore -z --stdin <paths";
      const ignored = new Set(spawnSync("sh", ["-c", script], { cwd, encoding: "utf8" }).stdout.split("\0"));
      const differing = texts.filter((text, i) => {
        const rules = new IgnoreRules(text, "");
        const ignores = (names: string[]) =>
          names.some((_, n) => rules.ignores(names.slice(0, n + 1).join("/"), n + 1 < names.length));
        return paths.some((path) => ignores(path.split("/")) !== ignored.has(`${i}/${path}`));
      });
      assert.deepEqual(differing, []);
    }),
);

Deno.test("random tables give back their texts, and their amounts in the spelling of any country", () => {
  const random = new Random(SEED);
  const quoted = (text: string) => /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  for (let i = 0; i < 200 * TIMES; i++) {
    const { format } = new Intl.NumberFormat(
      random.pick(["en-US", "en-IN", "de-DE", "de-CH", "fr-FR", "pt-BR", "sv-SE"]),
      {
        ...random.once(2) &&
          {
            style: "currency",
            currency: "EUR",
            currencySign: random.pick(["standard", "accounting"] as const),
          },
        minimumFractionDigits: 2,
      },
    );
    const rows = some(random, 6, () => ({
      name: `x${some(random, 6, () => random.pick([...'aé😀",;\t|\n '])).join("")}x`,
      sum: (1 + random.below(10 ** random.below(12))) / random.pick([100, -100]),
    }));
    const delimiter = random.pick([...",;\t"]);
    const end = random.pick(["\n", "\r\n"]);
    const text = [["name", "sum"], ...rows.map(({ name, sum }) => [name, format(sum)])].map((row) =>
      row.map(quoted).join(delimiter) + end
    ).join("");
    const json = tableAsJson(text);
    assert.deepEqual(JSON.parse(json), rows, `${text}\n${json}`);
  }
});

/** csv2json refuses a quoted field whose lines look like rows, since its quotes may be stray ones. The test then answers as a user would. */
function tableAsJson(text: string): string {
  const convert = (...more: string[]) =>
    runModule("csv2json", Buffer.from(text), ["types=true", ...more]).toString();
  try {
    return convert();
  } catch (thrown) {
    assert.match(`${thrown}`, /spans lines that look like rows/);
    return convert("quotes=true");
  }
}
