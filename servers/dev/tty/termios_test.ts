import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { settingsOf } from "./line_settings.ts";
import { settingsIn, TERMIOS_WORDS, termiosOf, TTY } from "./termios.ts";

const hasCompiler = spawnSync("cc", ["--version"]).status === 0;

Deno.test("TTY and termiosOf agree with the kernel's headers", { ignore: !hasCompiler }, () => {
  const flagsOf = (words: string) => termiosOf(settingsOf(words))[2];
  const facts = [
    ...Object.entries(TTY).map(([name, value]) => `${name} == ${value}u`),
    `sizeof(struct termios2) == ${4 * TERMIOS_WORDS}`,
    `(B9600 | CS8 | CREAD | CLOCAL) == ${flagsOf("")}`,
    `(B115200 | CS7 | PARENB | CSTOPB | CREAD | CLOCAL) == ${flagsOf("b115200 l7 pe s2")}`,
    `(B1000000 | CS5 | PARENB | PARODD | CRTSCTS | CREAD | CLOCAL) == ${flagsOf("b1000000 l5 po m1")}u`,
    `(BOTHER | CS8 | CREAD | CLOCAL) == ${flagsOf("b250000")}`,
  ];
  const input = `#include <asm/termios.h>\n${facts.map((fact) => `_Static_assert(${fact}, "");`).join("\n")}`;
  const { status, stderr } = spawnSync("cc", ["-fsyntax-only", "-xc", "-"], { input, encoding: "utf8" });
  assert.equal(status, 0, stderr);
});

Deno.test("settingsIn reads what termiosOf wrote", () => {
  for (const settings of ["", "b300 l7 pe s2", "b250000 l5 po m1"].map(settingsOf)) {
    assert.deepEqual(settingsIn(termiosOf(settings)), settings);
  }
});
