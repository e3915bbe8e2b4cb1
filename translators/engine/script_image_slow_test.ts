import assert from "node:assert/strict";
import { mem } from "../../9p/memory/mod.ts";
import { scriptModule } from "../script/mod.ts";
import { IMAGES_BYTES_MAX } from "./guest/images/image_cache.ts";
import { GUEST_CALL } from "./protocol/remote_files.ts";
import { engineTest, source, testEngine } from "./testing/fixture.ts";
import { checkIsolation, equalWithoutImage, imagesInProcess, scriptRunner } from "./testing/script_runs.ts";
import { eventually } from "../../tests/support/slowness.ts";

const SPREADER = `
const kept = [];
export default function (input) {
  const chunks = input.chunks();
  const [fate, megabytes, secret] = new TextDecoder().decode(chunks.next().value).trim().split(" ");
  const before = [kept.length, globalThis.left, [].left, Math.random(), performance.now()];
  globalThis.left = Array.prototype.left = secret;
  for (let i = 0; i < megabytes; i++) kept.push(secret.repeat(65536));
  // Calls reach pages of the stack that are empty in the image.
  const descend = (depth) => depth > 0 ? descend(depth - 1) + 1 : 0;
  if (secret !== "probe") descend(2000);
  for (const _ of chunks);
  if (fate === "throws") throw new Error(secret);
  while (fate === "loops");
  while (fate === "starves") kept.push(secret.repeat(65536));
  return fate === "overflows" ? secret.repeat(100) : before;
}`;

/** The top level of a script, and why it can have no image. */
const LOADS: [code: string, whyNoImage?: RegExp][] = [
  ["0"],
  ["Array.from({ length: 1e5 }, String).length"],
  ["await Promise.resolve(1)"],
  ["await new Promise((done) => setTimeout(done, 5, 2))"],
  ["void Promise.resolve().then().then().then().then().then().then().then().then(() => seen.push('late'))"],
  ["Date.now()"],
  ["performance.now(), performance.now()"],
  ["console.log('loading')"],
  ["Lux9.readFile('/using/t/a').text(), Lux9.readFolder('/using')"],
  ["Lux9.readFile('/missing')"],
  ["null.x"],
  ["("],
  ["Math.random()", /uses random numbers/],
  ["console.log('once'), performance.now(), crypto.randomUUID()", /uses random numbers/],
  ["Lux9.readFolder('/granted')", /uses a granted folder/],
];

engineTest({
  name: "scripts start from images",
  async fn(t) {
    await using test = testEngine({ trusts: () => false, workersMax: 1 });
    const moduleOf = (code: string) => source(scriptModule(code, {}, { files: [], lines: [] }).slice());
    const runnerOf = (code: string) => scriptRunner(test.engine, moduleOf(code));

    await t.step(
      "no byte of one run is visible to the next",
      () => checkIsolation(runnerOf(SPREADER), 1, false),
    );

    const server = mem({});
    const root = server.attach("", GUEST_CALL);
    const preopens = [{ guestPath: "/granted", server, root, writable: false, call: GUEST_CALL }];
    for (const [load, why] of LOADS) {
      await t.step(`an image changes nothing after ${load}`, async () => {
        const before = imagesInProcess();
        const run = runnerOf(`const seen = [${load}]; export default (input, { n }) =>
          (seen.push(input.text(), input.name, n, Math.random(), performance.now(), Date.now()), seen.join())`);
        const { whyNoImage, output, failure } = await equalWithoutImage(run, {
          using: { "t/a": "A" },
          preopens,
        });
        assert.match(whyNoImage ?? "", why ?? /^$/);
        if (!failure) assert.match(output, /input2,name2,2,0\.\d+/);
        assert.equal(imagesInProcess().size, before.size + (why ? 0 : 1));
      });
    }

    const prepared = runnerOf(`
      const texts = Lux9.prepare(async (using) => [using("one").text(), using("t").files().map(show)]);
      const show = (file) => file.name + "=" + file.text();
      export default (input) => (texts().push(input.using("one").text(), input.text()), texts().join())`);

    await t.step("a preparation follows the contents and names of its further inputs", async () => {
      const cases: [Record<string, string>, string][] = [
        [{ "t/a": "A", "t/b": "B", one: "1" }, "1,a=A,b=B,1,input2"],
        [{ "t/a": "A", "t/b": "C", one: "1" }, "1,a=A,b=C,1,input2"],
        [{ "t/a": "A", "t/b": "B", one: "2" }, "2,a=A,b=B,2,input2"],
        [{ "t/a": "A", "t/c": "B", one: "1" }, "1,a=A,c=B,1,input2"],
        [{ "t/a": "AB", "t/b": "", one: "1" }, "1,a=AB,b=,1,input2"],
      ];
      const before = imagesInProcess().size;
      for (const [using, expected] of [...cases, ...cases]) {
        assert.equal((await equalWithoutImage(prepared, { using })).output, expected);
      }
      assert.equal(imagesInProcess().size, before + cases.length);
    });

    await t.step("a run that cannot read the further inputs does not get their image", async () => {
      const using = { "t/a": "A", "t/b": "B", one: "1" };
      const read = () => Promise.reject(new Deno.errors.PermissionDenied("not for you"));
      const { failure, output } = await prepared({ using, stdin: { kind: "stream", read } });
      assert.deepEqual([failure, output], ["input", ""]);
      assert.match((await prepared()).notes, /There is no further input one/);
    });

    await t.step("a trial prepares nothing, and a preparation in the wrong place is named", async () => {
      assert.equal((await prepared({ isLoadOnly: true })).failure, undefined);
      assert.match((await runnerOf("Lux9.prepare(() => 1)()")()).notes, /has not run yet/);
      assert.match(
        (await runnerOf("export default () => Lux9.prepare(() => 1)")()).notes,
        /at the top level/,
      );
    });

    await t.step("a time-out while loading is not held against the script", async () => {
      const run = runnerOf("for (let i = 0; i < 3e6; i++); export default () => 'done'");
      assert.equal((await run({ limits: { wallMs: 2 } })).failure, "deadline");
      assert.deepEqual(await run(), { output: "done", notes: "", failure: undefined, whyNoImage: undefined });
    });

    await t.step("images stay within their bound, and an evicted one is made again", async () => {
      const large = (megabytes: number) =>
        runnerOf(`const table = new Uint8Array(${megabytes} << 20); export default () => String(++table[0])`);
      const limits = { memoryBytes: 256 * 1024 ** 2 };
      const [initial] = imagesInProcess().values();
      // The interpreter's allocator rounds these up to 64 MiB, so only one of them fits.
      for (const megabytes of [40, 41, 40]) {
        const before = imagesInProcess();
        for (let i = 0; i < 3; i++) assert.equal((await large(megabytes)({ limits })).output, "1");
        const sizes = [...imagesInProcess().values()];
        assert.ok(sizes.reduce((sum, size) => sum + size) <= IMAGES_BYTES_MAX + initial);
        assert.ok(imagesInProcess().keys().some((inode) => !before.has(inode)));
      }
      const { output, whyNoImage } = await large(100)({ limits });
      assert.equal(output, "1");
      assert.match(whyNoImage!, /an image may have 134/);
      assert.equal((await large(40)({ limits: { memoryBytes: 32 * 1024 ** 2 } })).failure, "memory");
    });

    await t.step(
      "extra runs of an order have their own input and seed, and end before one that fails",
      async () => {
        const code =
          "let runs = 0; export default (input) => [++runs, input.name, JSON.parse(input.text()), Math.random()]";
        const module = moduleOf(code);
        const more = ["1", "2", "x", "4"].map((text, i) => ({
          stdin: new TextEncoder().encode(text),
          seed: new Uint8Array(32).fill(i),
          env: [["LUX9_NAMES", `["${i}"]`]] as const,
        }));
        const alone = more.map((one) =>
          test.request(module, { ...one, stdin: { kind: "bytes", bytes: one.stdin } })
        );
        // On a busy machine, the turn may end early.
        await eventually(async () => {
          const { more: results = [], hasNextFailed } = await test.engine.run({ ...alone[3], more });
          for (const [i, { output }] of results.entries()) {
            assert.deepEqual(output, (await test.engine.run(alone[i])).output);
          }
          return results.length === 2 && hasNextFailed;
        }, "two extra runs");
      },
    );
  },
});
