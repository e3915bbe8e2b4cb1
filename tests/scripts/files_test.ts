/** The module js with several files as its input: those of a recipe, and the two of a save. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { runOnV8 } from "../../translators/gallery/testing/v8_wasi_fixture.ts";

const MODULE = Deno.readFileSync(`${galleryFolder("js")}/module.wasm`);
const decoder = new TextDecoder();

function evaluate(code: string, latin1: string, ranges: string): string {
  const input = Buffer.from(latin1, "latin1");
  return decoder.decode(runOnV8(MODULE, [`code=${code}`], input, { env: [["LUX9_INPUTS", ranges]] }).stdout);
}

function save(body: string): ReturnType<typeof runOnV8> {
  const script = `{}\n{"files":[],"lines":[]}\nexport async function inverse(edited) { ${body} }`;
  return runOnV8(MODULE, [], Buffer.from("oldnew"), {
    env: [["LUX9_SCRIPT", script], ["LUX9_INVERSE", "1"], ["LUX9_INPUTS", "0-3,3-6"]],
  });
}

Deno.test("each file of a script has its own last line", () => {
  assert.equal(evaluate("lines.join()", "1\n23\n4", "0-3,3-3,3-6"), "1,2,3,4");
  assert.equal(evaluate("input", "12\n3", "0-1,1-3,3-4,4-4"), "1\n2\n3");
  assert.equal(evaluate("bytes", "12", "0-1,1-2"), "12");
});

Deno.test("a line end between files is not decoded as UTF-16", () => {
  assert.equal(evaluate("input", "\xff\xfe\xac\x20\nb", "0-4,5-6"), "€\nb");
});

Deno.test("an inverse that returns nothing refuses the save", () => {
  const forgotten = save("edited.text()");
  assert.equal(forgotten.exitCode, 1);
  assert.match(decoder.decode(forgotten.stderr), /returned nothing/);
  assert.equal(decoder.decode(save("return edited.text()").stdout), "new");
  assert.equal(save("return ''").exitCode, 0);
});

Deno.test("a script gets names, and further inputs apart from its input", () => {
  const result =
    "[input.using('layout').text(), input.text(), input.files().map((file) => file.name)].join()";
  const script = `{}\n{"files":[],"lines":[]}\nexport default (input) => ${result}`;
  const env = { LUX9_SCRIPT: script, LUX9_INPUTS: "0-3,4-5,5-6", LUX9_USING: '["layout"]' };
  const run = (more = {}) =>
    runOnV8(MODULE, [], Buffer.from("<p>\n12"), { env: Object.entries({ ...env, ...more }) });
  assert.equal(decoder.decode(run({ LUX9_NAMES: '["a","ü/b"]' }).stdout), "<p>,1\n2,a,ü/b");
  assert.match(decoder.decode(run().stderr), /names: true/);
});

Deno.test("lines end with CR in a file that has no LF", () => {
  const script = `{}\n{"files":[],"lines":[]}\nexport default (input) => [...input.lines()].join()`;
  const { stdout } = runOnV8(MODULE, [], Buffer.from("1\r2\r3\r4\n"), {
    env: [["LUX9_SCRIPT", script], ["LUX9_INPUTS", "0-4,4-8"]],
  });
  assert.equal(decoder.decode(stdout), "1,2,3\r4");
});
