/** Pipelines whose stages overlap. */
import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import { Computing, test } from "../testing/computing.ts";

const NOTE = "(call $put (i32.const 2) (i32.const 32) (i32.const 5))";
const FAIL = "(call $exit (i32.const 3))";
const sleep = (ms: number) => `(i64.store (i32.const 224) (i64.const ${ms * 1e6}))
   (drop (call $poll (i32.const 200) (i32.const 300) (i32.const 1) (i32.const 400)))`;
/** Writes so many times 64 KiB, which are 32,768 lines. */
const lines = (blocks: number) =>
  "(call $put (i32.const 1) (i32.const 65536) (i32.const 65536))".repeat(blocks);
const read = "(call $get)";

const program = (...body: string[]) => `(module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "clock_time_get" (func $clock (param i32 i64 i32) (result i32)))
    (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
    (memory (export "memory") 20) (data (i32.const 32) "note\\n")
    (func $put (param $fd i32) (param $at i32) (param $count i32)
      (i32.store (i32.const 0) (local.get $at)) (i32.store (i32.const 4) (local.get $count))
      (drop (call $write (local.get $fd) (i32.const 0) (i32.const 1) (i32.const 8))))
    (func $get (result i32)
      (i32.store (i32.const 0) (i32.const 131072)) (i32.store (i32.const 4) (i32.const 100000))
      (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8))) (i32.load (i32.const 8)))
    (func (export "_start") (local $at i32)
      (loop $l (i32.store16 offset=65536 (local.get $at) (i32.const 0x0a79))
        (br_if $l (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 2))) (i32.const 65536))))
      ${body.join("\n")}))`;

const FIXED = "clock: fixed\n";
const modules = {
  endless: [program(NOTE, lines(5), sleep(20), NOTE, "(loop $l (br $l))"), `${FIXED}limits: {time: 10min}\n`],
  long: [program(NOTE, lines(5), sleep(30), NOTE, lines(1), sleep(30), lines(7)), FIXED],
  sleepy: [program(lines(5), sleep(1200), lines(1)), FIXED],
  broken: [program(lines(9), FAIL), FIXED],
  short: [program(lines(1), FAIL), FIXED],
  dated: [
    program(
      "(drop (call $clock (i32.const 0) (i64.const 0) (i32.const 16)))",
      lines(5),
      sleep(20),
      "(loop $l (br $l))",
    ),
    "clock: real\n",
  ],
  // It prints the size of each read, and then random bytes.
  sizes: [
    program(
      `(loop $l (i32.store (i32.const 16) ${read}) (call $put (i32.const 1) (i32.const 16) (i32.const 4))
        (br_if $l (i32.load (i32.const 16))))`,
      "(drop (call $random (i32.const 48) (i32.const 16))) (call $put (i32.const 1) (i32.const 48) (i32.const 16))",
    ),
    FIXED,
  ],
  hasty: [program(`(loop $l (br_if $l ${read}))`), `${FIXED}limits: {time: 1s}\n`],
} as const;

let recipes = 0;

/** A recipe for the pipeline. Those with the same `input` share their results. */
async function recipe(computing: Computing, pipe: string, input = "a"): Promise<string> {
  const name = `out${recipes++}`;
  await computing.write(`${name}.in`, input);
  await computing.write(`${name}.fn`, `from: ${name}.in\npipe: ${pipe}\n`);
  return name;
}

async function text(computing: Computing, pipe: string, input?: string): Promise<string> {
  return await computing.text(await recipe(computing, pipe, input));
}

async function explain(computing: Computing, pipe: string, input?: string) {
  return await (await computing.output(await recipe(computing, pipe, input))).explain(computing.call());
}

test("A stage that has ended cancels those before it, and only its own result is cached", {
  modules,
  workersMax: 3,
}, async (computing) => {
  const { cache } = computing.outputs.options.compute;
  for (const from of ["run", "cache"]) {
    const { stages, size, notes } = await explain(computing, "endless,head:2");
    deepStrictEqual([stages[1].from, size, notes], [from, 4, ["endless: note"]]);
    await computing.idle();
    deepStrictEqual([cache.files, cache.besideBytes], [1, 0]);
  }
  strictEqual(await text(computing, "endless,head:2,head:1"), "y\n");
  strictEqual(computing.runs("head"), 2);
  // The date that the cancelled stage has seen may be in the lines.
  for (let i = 0; i < 2; i++) strictEqual(await text(computing, "dated,head:1"), "y\n");
  strictEqual(computing.runs("head"), 4);
});

for (const workersMax of [1, 3]) {
  test(
    `Timing changes no result of a pipeline, with room for ${workersMax} runs`,
    { modules, workersMax },
    async (computing) => {
      for (const [first, count] of [["broken", 9 * 32768], ["short", 32768]] as const) {
        strictEqual((await text(computing, `${first},head:${count}`)).length, 2 * count);
        strictEqual(await text(computing, `${first},head:999999,head:1`), "y\n");
        await rejects(text(computing, `${first},head:${count + 1},sizes`), {
          code: "EIO",
          message: `The translator ${first}: The program ended with code 3`,
        });
      }
      // First with the earlier stage running, and then with it cached.
      const streamed = await explain(computing, "long,sizes");
      deepStrictEqual(streamed.notes, ["long: note", "long: note"]);
      strictEqual((await explain(computing, "long,sizes")).stages[1].from, "cache");
      await using other = await Computing.start({ modules });
      await text(other, "long");
      const later = await explain(other, "long,sizes");
      deepStrictEqual([later.stages.map(({ from }) => from), later.hash], [["cache", "run"], streamed.hash]);
      deepStrictEqual((await explain(computing, "long,head:3", "c")).notes, ["long: note"]);
      deepStrictEqual((await explain(computing, "long,head:4")).notes, ["long: note"]);
    },
  );
}

test(
  "A stage's time limit does not count its wait for the stage before",
  { modules, workersMax: 2 },
  async (computing) => {
    strictEqual(await text(computing, "sleepy,hasty"), "");
  },
);
