import { deepEqual, equal, ok } from "node:assert/strict";
import { parse } from "yaml";
import { INVERSE } from "../listing/mod.ts";
import { galleryFolder } from "./gallery.ts";
import { runOnV8 } from "./testing/v8_wasi_fixture.ts";

const SOURCE = `%YAML 1.2
---
# services
version: "3.9"   # quoted
base: &base
  image: 'app''s'
  ports: [80, "443:443"] # flow
empty:
jobs:
- name: build # first
  run: |
    make

    make test
  # between
  env: {A: 1, B: , C: [x, {y: z}]}
-   - nested
    - ~
-
  !!str key: >-
    folded
    text
web:
  <<: *base
  tags:
    [
      a, # of a
      b
    ]
  ? long
  : plain over
    two lines
same: *base
ü: [] # last
`;
const VALUES = [null, 1.5, "no", "a: b #c", " x\ny\n", "two\nlines\n", "", [], {}, [1, ["é"]], {
  "k: ": { l: [true] },
}];

type Container = Record<string, unknown>;

function* pathsOf(value: unknown, path: string[] = []): Generator<string[]> {
  if (typeof value !== "object" || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    yield [...path, key];
    yield* pathsOf(inner, [...path, key]);
  }
}

Deno.test("yaml2json: any value can be replaced, removed or inserted, as another parser reads it", async () => {
  const module = await Deno.readFile(`${galleryFolder("yaml2json")}/module.wasm`);
  const utf8 = new TextEncoder();
  const { length } = utf8.encode(SOURCE);
  const view = new TextDecoder().decode((await runOnV8(module, [], utf8.encode(SOURCE))).stdout);
  let count = 0;
  for (const path of pathsOf(JSON.parse(view))) {
    for (const edit of ["replace", "replace", "replace", "remove", "insert"]) {
      const wanted = JSON.parse(view);
      const key = path.at(-1)!;
      const value = VALUES[count++ % VALUES.length];
      const parent = path.slice(0, -1).reduce((at, name) => at[name] as Container, wanted as Container);
      if (edit === "replace") parent[key] = value;
      else if (Array.isArray(parent)) {
        parent.splice(Number(key), Number(edit === "remove"), ...edit === "insert" ? [value] : []);
      } else if (edit === "remove") delete parent[key];
      else parent.added = value;
      const stdin = utf8.encode(SOURCE + JSON.stringify(wanted));
      const env = [...INVERSE, ["LUX9_INPUTS", `0-${length},${length}-${stdin.length}`] as const];
      const { exitCode, stdout, stderr } = await runOnV8(module, [], stdin, { env });
      const yaml = new TextDecoder().decode(stdout);
      const about = `${edit} ${path.join("/")} ${JSON.stringify(value)}`;
      const partsAlias = path[0] === "base" && (edit !== "insert" || path.length > 1) ||
        edit === "remove" && /^(web|same),(image|ports)$/.test(`${path}`);
      if (partsAlias) {
        ok(exitCode !== 0 && new TextDecoder().decode(stderr).includes("has an alias"), about);
        continue;
      }
      equal(exitCode, 0, about);
      deepEqual(parse(yaml, { merge: true }), wanted, `${about}\n${yaml}`);
      if (path[0] !== "jobs") {
        ok(
          yaml.includes(SOURCE.slice(SOURCE.indexOf("- name"), SOURCE.indexOf("text"))),
          `${about}\n${yaml}`,
        );
      }
      ok(yaml.includes("# services\n"), `${about}\n${yaml}`);
    }
  }
});
