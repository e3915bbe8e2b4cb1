/** Random edits of realistic files, by a tool that prints all numbers anew. A comment `# of WORD` belongs to the entry with that word. */
import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { parse } from "yaml";
import { INVERSE } from "../listing/mod.ts";
import { galleryFolder } from "./gallery.ts";
import { runOnV8 } from "./testing/v8_wasi_fixture.ts";

type Container = Record<string, unknown>;
type Kind = typeof KINDS[number];

const KINDS = ["change", "add", "remove", "move"] as const;
const utf8 = new TextEncoder();

for (const file of ["compose.yaml", "ansible.yaml", "cloudformation.yaml", "cargo.toml"]) {
  Deno.test(`a save changes only the edited values of ${file}`, async () => {
    const isYaml = file.endsWith("yaml");
    const module = await Deno.readFile(`${galleryFolder(isYaml ? "yaml2json" : "toml2json")}/module.wasm`);
    const args = /ansible|cloudformation/.test(file) ? ["strip=true"] : [];
    const original = await Deno.readTextFile(new URL(`inverse/testdata/${file}.txt`, import.meta.url));
    const view = (text: string): Container =>
      JSON.parse(new TextDecoder().decode(runOnV8(module, args, utf8.encode(text)).stdout));
    const edits = fc.array(fc.tuple(fc.constantFrom(...KINDS), fc.noBias(fc.nat())), {
      minLength: 1,
      maxLength: 4,
    });
    await fc.assert(
      fc.property(fc.constantFrom("\n", "\r\n"), edits, (lineEnd, edits) => {
        let text = original.replaceAll("\n", lineEnd);
        for (const [step, [kind, choice]] of edits.entries()) {
          const wanted = view(text);
          const change = edit(wanted, kind, choice, step);
          if (!change) continue;
          const saved = save(module, args, text, wanted);
          deepEqual(view(saved), wanted);
          if (isYaml) parse(saved, { logLevel: "error" });
          if (kind === "change") ok(isOneReplacement(text, saved, change), saved);
          else checkOthersStay(text, saved, kind);
          checkComments(text, saved, wanted);
          ok(!/[\r\n]/.test(saved.replaceAll(lineEnd, "")), saved);
          text = saved;
        }
      }),
      { seed: 1, numRuns: 60 },
    );
  });
}

function save(module: Uint8Array<ArrayBuffer>, args: string[], source: string, wanted: unknown): string {
  const stdin = utf8.encode(source + JSON.stringify(wanted));
  const env = [...INVERSE, ["LUX9_INPUTS", `0-${source.length},${source.length}-${stdin.length}`] as const];
  const { exitCode, stdout, stderr } = runOnV8(module, args, stdin, { env });
  equal(exitCode, 0, `${new TextDecoder().decode(stderr)}\n${source}\n${JSON.stringify(wanted)}`);
  return new TextDecoder().decode(stdout);
}

/** Without the anchor and its aliases, whose refusals are golden cases. */
function placesOf(value: unknown): [Container, string][] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).filter(([key]) => !/logging|driver/.test(key))
    .flatMap(([key, inner]) => [[value as Container, key], ...placesOf(inner)]);
}

/** Undefined if the file has no place for such an edit. For a change, the old and the new text. */
function edit(root: Container, kind: Kind, choice: number, step: number): string[] | undefined {
  const places = placesOf(root).filter(([parent, key]) =>
    ({
      change: /^(".*[a-z]{4}.*"|\d{1,3}|true|false)$/.test(JSON.stringify(parent[key])),
      add: true,
      // The first key of an item shares its line, and its comment, with the item.
      remove: Object.keys(parent).length > 1 && !["name", "hosts"].includes(key),
      move: Array.isArray(parent) && key !== "0",
    })[kind]
  );
  if (places.length === 0) return undefined;
  const [parent, key] = places[choice % places.length];
  const old = parent[key];
  if (kind === "change") {
    parent[key] = typeof old === "string"
      ? old.replace(/\n?$/, "x$&")
      : typeof old === "number"
      ? old ^ 1
      : !old;
    return typeof old === "string" ? ["", "x"] : [`${old}`, `${parent[key]}`];
  }
  const added = typeof old === "object" ? { [`inner${step}`]: step } : `added${step}`;
  if (!Array.isArray(parent)) {
    if (kind === "add") parent[`key${step}`] = added;
    else delete parent[key];
  } else if (kind === "add") parent.splice(Number(key), 0, added);
  else if (kind === "remove") parent.splice(Number(key), 1);
  else parent.unshift(...parent.splice(Number(key), 1));
  return [];
}

function isOneReplacement(before: string, after: string, [old, made]: string[]): boolean {
  return [...after.matchAll(new RegExp(made, "g"))].some(({ index }) =>
    after.slice(0, index) + old + after.slice(index + made.length) === before
  );
}

/** An addition only inserts bytes, a removal only deletes some, and a move keeps every word. */
function checkOthersStay(before: string, after: string, kind: Kind): void {
  const words = (text: string): string[] => text.split(/[\s,[\]]+/).filter(Boolean).sort();
  if (kind === "move") return deepEqual(words(after), words(before));
  const [shorter, longer] = kind === "add" ? [before, after] : [after, before];
  let at = 0;
  for (const letter of longer) if (letter === shorter[at]) at++;
  equal(at, shorter.length, `${before}\n${after}`);
}

function checkComments(before: string, after: string, wanted: unknown): void {
  const count = (text: string, word: string): number => text.split(`of ${word}`).length - 1;
  for (const [, word] of before.matchAll(/of (\S+)/g)) {
    equal(
      count(after, word),
      JSON.stringify(wanted).includes(`"${word}`) ? count(before, word) : 0,
      `${word}\n${after}`,
    );
  }
  for (const [, beside, word, below] of after.matchAll(/^(.*)# of (\S+)(?=\s+(?:\[\[bin]]\s+)?(.*))/gm)) {
    ok((beside.trim() || below).includes(word), `${word}\n${after}`);
  }
}
