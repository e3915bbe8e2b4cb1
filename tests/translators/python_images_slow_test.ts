import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { localEngine } from "../../cli/translators/modules/engine.ts";
import { source, wat } from "../../translators/engine/testing/fixture.ts";
import {
  checkIsolation,
  equalWithoutImage,
  imagesInProcess,
  type RunScript,
  scriptRunner,
} from "../../translators/engine/testing/script_runs.ts";
import { packFiles, pythonModule } from "../../translators/script/mod.ts";
import { buildScriptFile } from "../../translators/sdk/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { preparePython, pythonMissing } from "./python_home.ts";

const SPREADER = `
import json, os, random, sys, time
kept = []
def translate(input, parameters):
    fate, megabytes, secret = sys.stdin.readline().split()
    before = [len(kept), hasattr(json, "left"), os.listdir("/tmp"), os.getenv("LEFT"), random.random(), time.monotonic(), id([])]
    json.left = os.environ["LEFT"] = secret
    left_open = open("/tmp/" + secret, "w")
    kept.extend(secret * 65536 for _ in range(int(megabytes)))
    sys.stdin.read()
    if fate == "throws": raise ValueError(secret)
    if fate == "traps": os.abort()
    while fate == "loops": pass
    while fate == "starves": kept.append(secret * 65536)
    return secret * 100 if fate == "overflows" else before
`;

/** Its top level is the further input code/top, so that one build serves all cases. */
const PROBE = `
import os, random, sys, time
def later(): return seen
exec(open("/using/code/top").read())
def translate(input, parameters):
    return repr([later(), input.text(), input.name, parameters, random.random(), os.urandom(2), time.monotonic(), time.time()])
`;

/** The top level of a script, and why it can have no image. */
const LOADS: [code: string, whyNoImage?: RegExp][] = [
  ["seen = time.time(), time.monotonic(), time.sleep(0.01), time.monotonic()"],
  ["print('loading', end=''); os.path.exists('a'); later = lambda: [os.path.exists(name) for name in 'abcd']"],
  ["os.environ['A'] = sys.argv[0]; os.getenv('B'); os.chdir('/using'); later = lambda: (os.environ['A'], os.listdir())"],
  ["inode = os.stat('/using/code/top').st_ino; later = lambda: (inode, open('/using/code/top').fileno(), sys.argv)"],
  ["open('/tmp/a', 'w').write('kept'); later = lambda: open('/tmp/a').read()", /uses \/tmp/],
  ["later = open('/using/code/top').read", /leaves a file open/],
  ["names = os.scandir('/using'); later = lambda: next(names).name", /leaves a file open/],
  ["print('once'); seen = random.random()", /uses random numbers/],
  ["random.seed(1); seen = 0", /uses random numbers/],
  ["state = random.getstate(); seen = random.random(); random.setstate(state)", /uses random numbers/],
  ["seen = os.urandom(4)", /uses random numbers/],
  ["seen = sys.stdin.buffer.peek()[-6:]", /reads its input/],
  ["seen = os.write(1, b'head')", /writes output/],
  ["seen = sys.argv[1:]", /uses sys.argv/],
  ["from sys import argv as seen", /uses sys.argv/],
  ["seen = os.getenv('LUX9_NAMES')", /reads the variables/],
  ["seen = dict(os.environ)['LUX9_NAMES']", /lists os.environ/],
  ["os.close(1); seen = 0", /fails/],
  ["raise ValueError('no')", /fails/],
];

const PREPARED = `
def lux9_prepare(using):
    return [using("one").text(), *(file.name + "=" + file.text() for file in using("t").files())]
def translate(input, parameters):
    input.prepared.extend([input.using("one").text(), input.text()])
    return ",".join(input.prepared)
`;

interopTest("Python scripts start from images", await pythonMissing(), (t) =>
  inFolder(async (home) => {
    await preparePython(home);
    await using engine = localEngine(home);
    async function runnerOf(code: string): Promise<RunScript> {
      await Deno.writeTextFile(`${home}/script.py`, code);
      const { bytes } = await buildScriptFile(`${home}/script.py`, "script", { engine });
      const run = scriptRunner(engine, source(bytes));
      // Builds are this caller's, and so all runs share one process.
      return (call) => run({ ...call, caller: "build" });
    }

    await t.step("no byte of one run is visible to the next", async () => {
      await checkIsolation(await runnerOf(SPREADER), 2, true);
    });

    const probe = await runnerOf(PROBE);
    for (const [load, why] of LOADS) {
      await t.step(`an image changes nothing after ${load}`, async () => {
        const before = imagesInProcess();
        const { whyNoImage, failure, notes } = await equalWithoutImage(probe, {
          using: { "code/top": load },
        });
        assert.match(whyNoImage ?? "", why ?? /^$/);
        assert.equal(failure !== undefined, why?.source === "fails", notes);
        assert.equal(imagesInProcess().keys().some((inode) => !before.has(inode)), why === undefined);
      });
    }

    await t.step("a preparation follows its further inputs, and a trial skips it", async () => {
      const run = await runnerOf(PREPARED);
      for (const [b, one] of ["B1", "C1", "B2"]) {
        const { output, whyNoImage } = await equalWithoutImage(run, { using: { "t/a": "A", "t/b": b, one } });
        assert.deepEqual([output, whyNoImage], [`${one},a=A,b=${b},${one},input2`, undefined]);
      }
      assert.match((await run()).notes, /script.py:3: .* There is no further input one/);
      assert.equal((await run({ isLoadOnly: true })).failure, undefined);
    });

    await t.step("an error names the line of a template that was compiled from a further input", async () => {
      const top = `exec(compile("\\n1 / 0", "/using/t/page.html", "exec"))`;
      const { notes } = await probe({ using: { "code/top": top } });
      assert.match(notes, /\/using\/t\/page\.html:2: ZeroDivisionError.*called from script\.py/);
    });

    await t.step("an interpreter of an unknown form runs without an image, within its bounds", async () => {
      function runWith(memoryPages: number, body: string) {
        const { bytes } = wat(`(module (memory (export "memory") ${memoryPages}) (data (i32.const 0) "a")
          (func $nothing) (start $nothing) (func (export "_start") ${body}))`);
        const files = packFiles({ files: [], whole: [], omitted: [] });
        const module = pythonModule({ main: "", types: {}, sources: [] }, gzipSync(bytes), files);
        return scriptRunner(engine, source(module.slice()))({ caller: "build" });
      }
      const { failure, whyNoImage } = await runWith(
        1,
        "(if (i32.eqz (i32.load (i32.const 0))) (then unreachable))",
      );
      assert.equal(failure, undefined);
      assert.match(whyNoImage!, /interpreter/);
      assert.equal((await runWith(1, "(drop (i32.load (i32.const 65536)))")).failure, "trap");
      assert.equal((await runWith(60_000, "")).failure, "memory");
    });
  }));
