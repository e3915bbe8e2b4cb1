import assert from "node:assert/strict";
import { looksLikeRecipe } from "./recipe_text.ts";

const looks = (text: string) => looksLikeRecipe(new TextEncoder().encode(text));

Deno.test("looksLikeRecipe takes recipes in every form of YAML, also with mistakes", () => {
  const recipes = [
    "from: a\npipe: wc\n",
    "\ufeff# Counts.\r\n---\r\n\r\n  pipe: wc\r\n  text: a\r\n",
    '{"pipe": "wc", "from": "a"}',
    "{\n  from: a,\n  pipe: wc\n}",
    "form: a\npipe: wc\n",
    "from: a\npip: wc\n",
    "from: [a\n",
  ];
  assert.deepEqual(recipes.filter((text) => !looks(text)), []);
});

Deno.test("looksLikeRecipe leaves the files of other programs alone", () => {
  const others = [
    "",
    "\\entry{pipe}{3}{\\code {pipe:}}\n",
    "fn run(text: str, pipe: Pipe) {}\n",
    "name: resize\nruntime: go\n",
    "\0\0\nfrom: a\npipe: wc\n",
    "# ".repeat(16_000),
  ];
  assert.deepEqual(others.filter(looks), []);
});

Deno.test("looksLikeRecipe accepts a badly pasted recipe, so that its output can name the mistake", () => {
  assert.ok(looks("```yaml\nfrom: a\npipe: wc\n```\n"));
  assert.ok(looks("# A comment\rfrom: a\rpipe: wc\r"));
});
