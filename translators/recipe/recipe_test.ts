import { deepStrictEqual, match, ok, strictEqual, throws } from "node:assert/strict";
import { fits, isGlob, literal, parseRecipe } from "./mod.ts";
import { parseManifest } from "../manifest/mod.ts";
import { argvOf } from "../pipeline/mod.ts";

Deno.test("parseRecipe reads a path, a list, a glob and inline text", () => {
  deepStrictEqual(parseRecipe("from: notes.md\npipe: [md2html, {name: head, with: {n: 3}}]", "a.fn"), {
    from: ["notes.md"],
    text: undefined,
    stages: [{ name: "md2html", args: [] }, { name: "head", args: ["n=3"], yamlValues: [3] }],
  });
  deepStrictEqual(parseRecipe("from: [a, /data/b]\npipe: 'gunzip,wc'", "a.fn").stages.length, 2);
  strictEqual(parseRecipe("text: |\n  hello\npipe: wc", "a.fn").text, "hello\n");
  strictEqual(parseRecipe("each: a/*\npipe: wc", "a.fn").each, "a/*");
});

for (
  const [what, text, complaint] of [
    ["as without quotes", "each: a/*\nas: {stem}\npipe: wc", /2:5: .*in quotes/],
    ["an unknown placeholder", "each: a/*\nas: '{base}'\npipe: wc", /no other placeholders/],
    ["an output outside its directory", "each: a/*\nas: ../{name}\npipe: wc", /relative path/],
    ["too long a template", `each: a/*\nas: ${"a/".repeat(128)}b\npipe: wc`, /255/],
    ["as without each", "from: a\nas: b\npipe: wc", /needs each/],
    ["arguments in a name", "from: a\npipe: [{name: 'head:5'}]", /more than a name/],
    ["no pipe", "from: a", /pipe/],
    ["neither from nor text", "pipe: wc", /must have from/],
    ["both from and text", "from: a\ntext: b\npipe: wc", /must have from/],
    ["a name that is none", "from: a\npipe: [wc, Wc]", /a\.fn:2:\d+: "Wc" in the pipeline/],
    ["a key in capitals", "From: a\npipe: wc", /^a\.fn:1:1: .*"From": did you mean from\?$/],
    ["an unknown key", "from: a\npipe: wc\nto: b", /a\.fn:3:1: .*to/],
    [
      "a pipeline as the name of one stage",
      "from: a\npipe: [{name: '', with: {}}]",
      /not a translator name/,
    ],
  ] as const
) {
  Deno.test(`parseRecipe refuses ${what}`, () => {
    throws(() => parseRecipe(text, "a.fn"), (error: Error) => {
      match(error.message, complaint);
      return true;
    });
  });
}

Deno.test("fits is glob(7)", () => {
  for (
    const [pattern, name] of [
      ["*.csv", "a.csv"],
      ["a?c", "abc"],
      ["[a-c]x", "bx"],
      ["[!a-c]x", "dx"],
      ["*", "a"],
      [
        "a*b*c",
        "aXXbYYbc",
      ],
      ["\\*", "*"],
      ["[", "["],
      ["[]]", "]"],
      [".*", ".a"],
      ["?", "😀"],
    ] as const
  ) ok(fits(pattern, name), `${pattern} ${name}`);
  for (
    const [pattern, name] of [
      ["*.csv", ".csv"],
      ["*.csv", "a.csvx"],
      ["a?c", "ac"],
      ["[a-c]x", "dx"],
      ["\\*", "a"],
      ["*", ".a"],
    ] as const
  ) ok(!fits(pattern, name), `${pattern} ${name}`);
});

Deno.test("fits takes no exponential time", () => {
  ok(!fits("a*".repeat(100) + "b", "a".repeat(255)));
});

Deno.test("isGlob and literal see what a backslash takes back", () => {
  ok(isGlob("a*") && isGlob("a\\\\*") && !isGlob("a\\*") && !isGlob("a"));
  strictEqual(literal("a\\*\\\\b"), "a*\\b");
});

Deno.test("parseRecipe names what pasting and saving left in a text", () => {
  throws(() => parseRecipe("from: a\npipe:\u00a0wc\n", "f"), /f:2:6: this is a no-break space/);
  throws(() => parseRecipe("from: a\rpipe: wc\r", "f"), /CR alone/);
  throws(() => parseRecipe("```yaml\nfrom: a\npipe: wc\n```\n", "f"), /fence of Markdown/);
});

Deno.test("arguments under with arrive as they were typed, or are refused", () => {
  const manifest = parseManifest(
    "name: m\nparameters: [{name: text, default: 1.10}, {name: count, type: integer}]",
  );
  const argv = (given: string) =>
    argvOf(parseRecipe(`from: a\npipe: [{name: m, with: {${given}}}]`, "a.fn").stages[0], manifest);
  for (const text of ["01067", "1e3", "1234567890123456789", "TRUE", "0x1F"]) {
    deepStrictEqual(argv(`text: ${text}`), [`text=${text}`]);
  }
  deepStrictEqual(argv("count: &n 0x10, text: *n"), ["text=0x10", "count=16"]);
  deepStrictEqual(argv('text: "a\\tb"'), ["text=a\tb"]);
  deepStrictEqual(argv("count: 123456789012345678"), ["text=1.10", "count=123456789012345678"]);
  throws(() => argv("txet: a"), /its parameters are text, count/);
});
