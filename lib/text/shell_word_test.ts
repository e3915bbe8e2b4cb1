import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { visible } from "./escape.ts";
import { quoteForSh, shellWord } from "./shell_word.ts";

const NAMES = [
  "plain",
  "my photos",
  "it's",
  "عکس\u200cها",
  "👨\u200d👩",
  "a\\b",
  "end\\",
  "\\'",
  "\\\\",
  "caf\\xe9",
  "l'un\ndeux",
  "\tabc",
  "$(x) `y`",
  "",
];

function readBack(shell, words) {
  return execFileSync(shell, ["-c", `printf '%s\\0' ${words.join(" ")}`], { encoding: "utf8" }).split("\0")
    .slice(0, -1);
}

Deno.test("a printed word gives its name back, after it was escaped for the terminal", () => {
  assert.deepEqual(readBack("bash", NAMES.map((name) => visible(shellWord(name)))), NAMES);
  assert.equal(shellWord("عکس\u200cها"), "$'عکس\\xe2\\x80\\x8cها'");
});

Deno.test("sh reads back a word that was quoted for it", () => {
  assert.deepEqual(readBack("sh", NAMES.map(quoteForSh)), NAMES);
});
