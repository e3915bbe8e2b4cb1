import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { Progress } from "./progress.ts";

/** A terminal of 40 columns, and a clock that the test moves. */
function shown() {
  const written: string[] = [];
  const clock = { ms: 0 };
  const terminal = {
    isThere: () => true,
    columns: (): number | undefined => 40,
    write: (text: string) => void written.push(text),
  };
  const progress = new Progress(terminal, () => clock.ms);
  const last = () => stripVTControlCharacters(written.at(-1) ?? "").replace("\r", "");
  return { written, clock, terminal, progress, last, [Symbol.dispose]: () => progress.end() };
}

Deno.test("Progress says nothing of short work, and of long work that it goes on", () => {
  using here = shown();
  here.progress.begin("volume gc");
  here.progress.tell("1 file");
  assert.deepEqual(here.written, []);
  here.clock.ms = 3000;
  here.progress.tell("2 files");
  assert.equal(here.last(), "volume gc: 3 s, 2 files");
  here.clock.ms = 75_000;
  here.progress.tell(`\x1b[2J${"long ".repeat(20)}`);
  assert.equal(here.last(), "volume gc: 1 min 15 s, \\u001b[2Jlong lo");
});

Deno.test("Progress gives way to what is printed, and comes back when nothing is for a while", () => {
  using here = shown();
  here.progress.begin("sync");
  here.clock.ms = 5000;
  here.progress.tell("a");
  here.progress.erase();
  assert.equal(here.written.at(-1), "\r\x1b[K");
  const { length } = here.written;
  here.clock.ms = 6000;
  here.progress.tell("b");
  assert.equal(here.written.length, length);
  here.clock.ms = 8000;
  here.progress.tell("c");
  assert.equal(here.last(), "sync: 8 s, c");
  here.progress.end();
  assert.equal(here.last(), "");
  here.clock.ms = 20_000;
  here.progress.tell("d");
  assert.equal(here.last(), "");
});

Deno.test("Progress writes nothing where the terminal is none, or somebody else's", () => {
  using here = shown();
  here.terminal.columns = () => undefined;
  here.progress.begin("get");
  here.clock.ms = 60_000;
  here.progress.tell("a");
  here.progress.end();
  assert.deepEqual(here.written, []);
});
