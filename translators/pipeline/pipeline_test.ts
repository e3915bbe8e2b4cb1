import { deepStrictEqual, match, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { parseManifest } from "../manifest/mod.ts";
import { argvOf, formatPipeline, parsePipeline } from "./mod.ts";

fc.configureGlobal({ seed: 1 });

Deno.test("parsePipeline reads names, arguments and stages", () => {
  deepStrictEqual(parsePipeline("gunzip,csv2json,jq:.[0]"), [
    { name: "gunzip", args: [] },
    { name: "csv2json", args: [] },
    { name: "jq", args: [".[0]"] },
  ]);
  deepStrictEqual(parsePipeline("sort:key=2:reverse=true"), [{
    name: "sort",
    args: ["key=2", "reverse=true"],
  }]);
});

Deno.test("parsePipeline leaves commas and colons within brackets and quotes to the argument", () => {
  deepStrictEqual(parsePipeline('jq:{a: .x, b: (.y, .z)},grep:"a,b:c"'), [
    { name: "jq", args: ["{a: .x, b: (.y, .z)}"] },
    { name: "grep", args: ['"a,b:c"'], unquoted: new Map([[0, "a,b:c"]]) },
  ]);
});

Deno.test("parsePipeline takes blanks and line ends between stages", () => {
  for (const text of ["csv2json, jq:length", " csv2json ,\n  jq:length\n", "csv2json,jq:length  \r\n"]) {
    deepStrictEqual(
      parsePipeline(text),
      [{ name: "csv2json", args: [] }, { name: "jq", args: ["length"] }],
      JSON.stringify(text),
    );
  }
  // A blank may be what is looked for.
  deepStrictEqual(parsePipeline("grep: a ,wc"), [{ name: "grep", args: [" a "] }, { name: "wc", args: [] }]);
});

Deno.test("parsePipeline takes a bracket that nothing closes as a character", () => {
  deepStrictEqual(parsePipeline("grep:[,wc"), [{ name: "grep", args: ["["] }, { name: "wc", args: [] }]);
});

Deno.test("parsePipeline takes % escapes, and a % that is none as itself", () => {
  deepStrictEqual(parsePipeline("grep:a%2Cb%2Fc%3A100%"), [{ name: "grep", args: ["a,b/c:100%"] }]);
});

Deno.test("parsePipeline takes paths of modules where they are asked for", () => {
  deepStrictEqual(parsePipeline("wc,./a%2Cb/x.wasm:n=1", { paths: true }), [
    { name: "wc", args: [] },
    { name: "./a,b/x.wasm", args: ["n=1"] },
  ]);
  throws(() => parsePipeline("./x.wasm"), { code: "EINVAL" });
  throws(() => parsePipeline("x.wasm", { paths: true }), { code: "EINVAL" });
});

for (const text of ["", ",", "a,,b", "Wc", "../x", "a b", "wc%2C", "grep:%ff", Array(17).fill("wc").join()]) {
  Deno.test(`parsePipeline refuses ${JSON.stringify(text)}`, () => {
    throws(() => parsePipeline(text), { code: "EINVAL" });
  });
}

Deno.test("formatPipeline writes what parsePipeline reads back", () => {
  const stage = fc.record(
    {
      name: fc.stringMatching(/^[a-z][a-z0-9-]{0,8}$/),
      args: fc.array(fc.string({ unit: "grapheme", maxLength: 20 }), { maxLength: 3 }),
    },
    { noNullPrototype: true },
  );
  fc.assert(fc.property(fc.array(stage, { minLength: 1, maxLength: 4 }), (stages) => {
    deepStrictEqual(parsePipeline(formatPipeline(stages)), stages);
  }));
});

const sort = parseManifest(`
name: sort
parameters:
  - {name: key, type: integer, default: 1}
  - {name: reverse, type: boolean}
  - {name: locale, values: [C, en]}
`);

Deno.test("argvOf gives parameters in the manifest's order, with defaults", () => {
  deepStrictEqual(argvOf({ name: "sort", args: ["reverse=true"] }, sort), ["key=1", "reverse=true"]);
  deepStrictEqual(argvOf({ name: "sort", args: ["2", "reverse=true"] }, sort), ["key=2", "reverse=true"]);
});

Deno.test("argvOf takes blanks around names, numbers and words, and leaves those of a text", () => {
  deepStrictEqual(argvOf({ name: "sort", args: [" 2 ", " reverse=true "] }, sort), ["key=2", "reverse=true"]);
  const grep = parseManifest("name: grep\nparameters: [{name: pattern}]");
  deepStrictEqual(argvOf({ name: "grep", args: [" a "] }, grep), ["pattern= a "]);
});

Deno.test("argvOf leaves a value with = to the first parameter where it names none", () => {
  const jq = parseManifest("name: jq\nparameters: [{name: filter}]");
  deepStrictEqual(argvOf({ name: "jq", args: [".a=1"] }, jq), ["filter=.a=1"]);
});

for (
  const [args, complaint] of [
    [["key=x"], /type integer/],
    [["locale=de"], /one of C, en/],
    [["1", "2"], /its parameters are key, reverse, locale/],
    [["speed=1"], /its parameters are key, reverse, locale/],
    [["1", "key=2"], /twice/],
  ] as const
) {
  Deno.test(`argvOf refuses ${args.join(" ")}`, () => {
    throws(() => argvOf({ name: "sort", args }, sort), (error: Error) => {
      match(error.message, complaint);
      return true;
    });
  });
}

const plain = parseManifest(
  "name: grep\nparameters: [{name: pattern, plain: true}, {name: count, type: boolean}]",
);

Deno.test("argvOf gives a plain text its colons, and takes the quotes around it away", () => {
  for (
    const [written, pattern, ...rest] of [
      ["10:30", "10:30"],
      ["std::io:count='true'", "std::io", "count=true"],
      ["a , wc", "a"],
      ["error:", "error:"],
      [' "full, stop" ', "full, stop"],
      ["pattern='a:n=1'", "a:n=1"],
      ['"count=true"', "count=true"],
      ['user="bob"', 'user="bob"'],
      ['{"id":1', '{"id":1'],
      ['"a":"b"', '"a":"b"'],
      ['"a"|"b"', '"a"|"b"'],
      [`'"id"'`, '"id"'],
      ["%22id%22", '"id"'],
      ['"\\"\\d"', '"\\d'],
      ["can't,grep:won't", "can't"],
    ]
  ) deepStrictEqual(argvOf(parsePipeline(`grep:${written}`)[0], plain), [`pattern=${pattern}`, ...rest]);
});

Deno.test("argvOf takes no mistyped parameter for a part of a plain text", () => {
  for (const arg of ["cuont=true", "Count=true", "count", "-i"]) {
    throws(() => argvOf(parsePipeline(`grep:a:${arg}`)[0], plain), /its parameters are pattern, count.*%3A/);
  }
});

Deno.test("argvOf leaves quotes to a parameter that is not plain", () => {
  const jq = parseManifest("name: jq\nparameters: [{name: filter}]");
  deepStrictEqual(argvOf(parsePipeline('jq:"\\(.a), b"')[0], jq), ['filter="\\(.a), b"']);
});
