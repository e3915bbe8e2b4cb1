/** The parsers in the gallery's modules, with the inputs of their golden cases. A trap is a fault. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { NineError } from "../../../os/mod.ts";
import { galleryFolder, type GalleryName } from "../../../translators/gallery/gallery.ts";
import { loadCases } from "../../../translators/gallery/golden.ts";
import { runOnV8 } from "../../../translators/gallery/testing/v8_wasi_fixture.ts";
import { type Environment, INVERSE, LIST } from "../../../translators/listing/mod.ts";
import type { Parser } from "./parsers.ts";

const SAMPLE_BYTES_MAX = 2000;
const modules = new Map<GalleryName, Uint8Array<ArrayBuffer>>();

export const MODULES: Readonly<Record<string, Parser>> = {
  "tables and amounts": {
    samples: await samplesOf("csv2json"),
    run: (input) => JSON.parse(runModule("csv2json", input, ["types=true", "tidy=true"]).toString()),
  },
  "JSON rows": { samples: await samplesOf("json2csv"), run: (input) => runModule("json2csv", input) },
  "edits of JSON": { samples: await samplesOf("json"), run: editMember },
  "edits of YAML": { samples: await samplesOf("yaml2json"), run: (input) => edit("yaml2json", input) },
  "edits of TOML": { samples: await samplesOf("toml2json"), run: (input) => edit("toml2json", input) },
};

export function runModule(
  name: GalleryName,
  input: Uint8Array,
  args?: string[],
  env?: Environment,
): Buffer {
  const module = modules.getOrInsertComputed(
    name,
    () => Deno.readFileSync(`${galleryFolder(name)}/module.wasm`),
  );
  const { exitCode, stdout, stderr } = runOnV8(module, args ?? [], input, { env });
  if (exitCode === 0) return Buffer.from(stdout);
  assert.ok(stderr.length > 0, "a refusal has a reason");
  throw new NineError("EINVAL", Buffer.from(stderr).toString());
}

export async function samplesOf(name: GalleryName, bytesMax = SAMPLE_BYTES_MAX): Promise<Uint8Array[]> {
  return (await loadCases(galleryFolder(name))).filter(({ fails, input }) =>
    !fails && input.length < bytesMax
  ).map(({ input }) => input);
}

function save(name: GalleryName, source: Buffer, view: string, env: Environment = []): Buffer {
  const both = Buffer.concat([source, Buffer.from(view)]);
  return runModule(
    name,
    both,
    [],
    [...env, ...INVERSE, [
      "LUX9_INPUTS",
      `0-${source.length},${source.length}-${both.length}`,
    ]],
  );
}

/** Saves the last value of a JSON document, which must then list the same paths. */
function editMember(source: Buffer): void {
  const list = (json: Buffer): { path: string; type?: string; key?: string }[] =>
    runModule("json", json, [], LIST).toString().split("\n").filter(Boolean).map((line) => JSON.parse(line));
  const members = list(source);
  const file = members.findLast(({ path, type = "file" }) => path && type === "file");
  if (!file) return;
  const saved = save("json", source, "12\n", [
    ["LUX9_TREE", "read"],
    ["LUX9_MEMBER", file.path],
    ["LUX9_KEY", file.key ?? ""],
  ]);
  assert.doesNotThrow(() =>
    assert.deepEqual(list(saved).map(({ path }) => path), members.map(({ path }) => path))
  );
}

/** An unchanged view saves the source as it was, and a changed one is refused or reads back. */
function edit(name: GalleryName, source: Buffer): void {
  const view = runModule(name, source).toString();
  assert.equal(save(name, source, view).toString(), source.toString());
  const edited = view.replace(/(?<=: ?)("[a-z]+"|\d+)(?=,?\n)/, '"a: #\'\\n"');
  const saved = save(name, source, edited);
  assert.doesNotThrow(() => assert.equal(runModule(name, saved).toString(), edited));
}
