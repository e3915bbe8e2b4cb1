import { deepStrictEqual, match, ok, rejects, strictEqual } from "node:assert/strict";
import { join } from "node:path";
import type { NineError } from "../../9p/mod.ts";
import type { Opened } from "./mod.ts";
import { test } from "./testing/computing.ts";
import { assertTook, eventually } from "../../tests/support/slowness.ts";
import { sleep } from "../../tests/support/process.ts";
import { recordLatency } from "../../tests/support/record_latency.ts";

const LINES = "a line of text\n".repeat(20_000);

// The room beside is less than one of the outputs, of which a pipeline needs two.
const NARROW = { bytesMax: 10_000, besideBytesMax: 500_000 };
test("Outputs give a result that is larger than the cache", NARROW, async (computing) => {
  await computing.write("t", LINES);
  await computing.write("r.fn", "from: t\npipe: 'grep:line'\n");
  await computing.write("c.fn", "from: r\npipe: [sort, 'grep:line']\n");
  for (const name of ["r", "r", "c"]) strictEqual((await computing.text(name)).length, LINES.length);
  deepStrictEqual([...Deno.readDirSync(computing.results)], []);
});

test("Outputs are computed anew where their results were removed from outside", {}, async (computing) => {
  await computing.write("t", LINES);
  await computing.write("r.fn", "from: t\npipe: [sort, 'grep:line']\n");
  for (let i = 1; i <= 3; i++) {
    strictEqual((await computing.text("r")).length, LINES.length);
    strictEqual(computing.runs("grep"), i);
    for (const { name } of Deno.readDirSync(computing.results)) {
      await Deno.remove(join(computing.results, name));
    }
    if (i === 2) await Deno.remove(computing.results);
  }
});

test("Outputs run nothing for an open of a chain that was given up", {}, async (computing) => {
  await computing.write("big", LINES.repeat(20));
  await computing.write("b.fn", "from: big\npipe: 'grep:line'\n");
  await computing.write("c.fn", "from: b\npipe: wc\n");
  // A file's hash is cached only if its last change is older than a tick of the clock.
  await sleep(30);
  const aborter = new AbortController();
  const open = (await computing.output("c")).open(computing.call(aborter.signal));
  // Its input is being hashed.
  await sleep(1);
  aborter.abort();
  await rejects(async () => await open, { code: "EINTR" });
  // Leaves time for a run, which must not start.
  await sleep(1000);
  deepStrictEqual([computing.runs("grep"), computing.runs("wc")], [0, 0]);
  await computing.idle();
});

test("An open and an explanation that are given up end at once", {}, async (computing) => {
  await computing.write("t", "x\n");
  await computing.write("s.fn", "from: t\npipe: slow\n");
  await computing.write("c.fn", "from: s\npipe: sort\n");
  const output = await computing.output("s");
  const chain = await computing.output("c");
  for (
    const ask of [
      (call: RequestContext) => output.explain(call),
      (call: RequestContext) => chain.explain(call),
      (call: RequestContext) => chain.open(call),
    ]
  ) {
    const aborter = new AbortController();
    const asked = ask(computing.call(aborter.signal));
    await eventually(() => computing.outputs.options.compute.running > 0);
    const begun = performance.now();
    aborter.abort();
    await rejects(async () => await asked, { code: "EINTR" });
    assertTook(performance.now() - begun, 10_000, "Cancelling a run whose own time limit is 20 s");
    await computing.idle();
  }
});

test("Outputs evaluate once what many recipes name", {}, async (computing) => {
  const many = (name: string) => `from: [${Array(40).fill(name).join(", ")}]\npipe: sort\n`;
  await computing.write("t", "x\n");
  await computing.write("r1.fn", "from: t\npipe: sort\n");
  for (let i = 2; i <= 4; i++) await computing.write(`r${i}.fn`, many(`r${i - 1}`));
  strictEqual((await computing.text("r4")).length, 2 * 40 ** 3);
  strictEqual(computing.runs("sort"), 4);
  const { stats } = computing.library.health("sort");
  const before = stats.cached;
  strictEqual((await computing.text("r4")).length, 2 * 40 ** 3);
  strictEqual(stats.cached - before, 4);
});

test("Outputs count the inputs of all levels together", { inputsMax: 100 }, async (computing) => {
  const many = (name: string) => `from: [${Array(60).fill(name).join(", ")}]\npipe: sort\n`;
  await computing.write("t", "x\n");
  await computing.write("r1.fn", many("t"));
  await computing.write("r2.fn", many("r1"));
  strictEqual((await computing.text("r1")).length, 120);
  await rejects(computing.text("r2"), { code: "E2BIG" });
});

test("Outputs of many inputs leave others their turn", {}, async (computing) => {
  await computing.write("t", "x\n");
  const from = Array(1000).fill("t").join(", ");
  await computing.write("r.fn", `from: [${from}]\npipe: sort\n`);
  await computing.text("r");
  let turns = 0;
  const timer = setInterval(() => turns++, 0);
  const looks = Promise.all(
    Array.from({ length: 20 }, async () => (await computing.output("r")).look(computing.call())),
  );
  deepStrictEqual((await looks).map(({ size }) => size), Array(20).fill(2000));
  clearInterval(timer);
  ok(turns > 10, `${turns} turns`);
});

test("A recipe that is none is parsed once, and told by its own path", {}, async (computing) => {
  const wrong = `pipe: wc\nfrom:\n${"- x\n".repeat(7000)}`;
  await computing.write("bad.fn", wrong);
  await computing.write("same.fn", wrong);
  // A file's hash is cached only if its last change is older than a tick of the clock.
  await sleep(30);
  const failure = async (name: string): Promise<Error> => {
    try {
      await computing.text(name);
    } catch (thrown) {
      return thrown as Error;
    }
    throw new Error(`${name} was computed`);
  };
  const first = await failure("bad");
  strictEqual(await failure("bad"), first);
  match(first.message, /^\/bad\.fn/);
  match((await failure("same")).message, /^\/same\.fn/);
});

test("A recipe longer than 32 KiB is EFBIG", {}, async (computing) => {
  await computing.write("long.fn", `text: ${"x".repeat(32 * 1024)}\npipe: wc\n`);
  await rejects(computing.text("long"), { code: "EFBIG" });
  deepStrictEqual((await (await computing.output("long")).look(computing.call())).size, 0);
});

test("A shared run that fails counts for somebody who still waits for it", {}, async (computing) => {
  await computing.write("t.fn", "text: x\npipe: trap\n");
  await rejects(computing.text("t", "carol"), { code: "EIO" });
  for (let i = 0; i < 3; i++) {
    const [ofAnn, ofBob] = await Promise.all(["ann", "bob"].map((user) => computing.open("t", user)));
    ofAnn.close();
    await rejects(computing.rest(ofBob), { code: "EIO" });
  }
  strictEqual(computing.library.health("trap").stats.runs, 4);
  await rejects(computing.text("t", "bob"), { code: "EAGAIN" });
  await rejects(computing.text("t", "ann"), { code: "EIO" });
});

test("A shared run has the turn of each who waits for it", { workersMax: 1 }, async (computing) => {
  const names = Array.from({ length: 12 }, (_, i) => `b${i}`);
  for (const name of names) await computing.write(`${name}.fn`, `text: ${name}\npipe: burn\n`);
  await computing.text("b0", "carol");
  const ofAnn = await Promise.all(names.slice(1).map((name) => computing.open(name, "ann")));
  const last = await computing.open(names.at(-1)!, "bob");
  // Also where the first who asked for it has gone.
  ofAnn.pop()!.close();
  // On a busy machine, some of ann's runs have ended by now.
  const ended = computing.runs("burn");
  await computing.rest(last);
  ok(computing.runs("burn") - ended <= 6, `${computing.runs("burn") - ended} runs were before it`);
  for (const opened of ofAnn) opened.close();
  await computing.idle();
});

test("Who shares a run of somebody who is kept out has one of their own", {}, async (computing) => {
  await computing.write("bad.fn", "text: x\npipe: trap\n");
  const health = computing.library.health("trap");
  for (let i = 0; i < 3; i++) await rejects(computing.text("bad", "ann"), { code: "EIO" });
  match(health.status, /for 1 user$/);
  const asked = ["ann", "bob"].map((user) => computing.text("bad", user));
  await rejects(asked[0], { code: "EAGAIN" });
  await rejects(asked[1], { code: "EIO" });
});

const LONG = { bytesMax: 10_000, besideBytesMax: 1_100_000 };
test(
  "Who shares a run that has no room left for its first asker has one of their own",
  LONG,
  async (computing) => {
    await computing.write("t", LINES);
    for (const name of ["r0", "r1", "r2"]) {
      await computing.write(
        `${name}.fn`,
        `from: t\npipe: "grep:${name}|line"\n`,
      );
    }
    const held: Opened[] = [];
    for (const name of ["r0", "r1"]) {
      strictEqual((await computing.text(name, "ann")).length, LINES.length);
      const opened = await computing.open(name, "ann");
      await opened.read(LINES.length - 1, new Uint8Array(1), computing.call());
      held.push(opened);
    }
    const first = rejects(computing.text("r2", "ann"), { code: "ENOSPC" });
    // Both look at files first, and the order in which that ends is the machine's.
    await new Promise((later) => setTimeout(later, 5));
    const second = computing.text("r2", "bob");
    await first;
    strictEqual((await second).length, LINES.length);
    for (const opened of held) opened.close();
  },
);

test("Many patterns of one recipe find no more files than one may", {}, async (computing) => {
  for (let i = 0; i < 300; i++) await computing.write(`f${i}`, "");
  const many = Array.from({ length: 100 }, () => '"f*"').join(", ");
  await computing.write("many.fn", `from: [${many}]\npipe: wc\n`);
  await rejects(computing.text("many"), { code: "E2BIG" });
});

test("A long output is ENOSPC where those that are read leave no room", LONG, async (computing) => {
  // Of 300 kB each, and none is kept.
  const names = Array.from({ length: 8 }, (_, i) => `r${i}`);
  await computing.write("t", LINES);
  for (const name of names) await computing.write(`${name}.fn`, `from: t\npipe: "grep:${name}|line"\n`);
  await computing.write("short.fn", "from: t\npipe: wc\n");
  const whole = async (name: string, user: string): Promise<Opened> => {
    strictEqual((await computing.text(name, user)).length, LINES.length);
    const opened = await computing.open(name, user);
    await opened.read(LINES.length - 1, new Uint8Array(1), computing.call());
    return opened;
  };
  const held = [await whole("r0", "ann"), await whole("r1", "ann")];
  await rejects(computing.text("r2", "ann"), (thrown: Error) => {
    match(
      thrown.message,
      /^The translator grep: The disk quota for long outputs is used up.* take 600000 bytes for this user/,
    );
    match(thrown.message, /the limits are 550000 and 1100000/);
    return (thrown as NineError).code === "ENOSPC";
  });
  // It is not the module's fault, and short outputs need no room.
  match(computing.library.health("grep").status, /^ready/);
  match(await computing.text("short", "ann"), /20000/);
  held.push(await whole("r3", "bob"), await whole("r4", "bob"));
  await rejects(computing.text("r5", "carol"), { code: "ENOSPC" });
  for (const opened of held) opened.close();
  strictEqual((await computing.text("r2", "ann")).length, LINES.length);
  strictEqual((await computing.text("r5", "carol")).length, LINES.length);
  // The short one has a file when nothing new has come for a moment.
  const kept = () => [...Deno.readDirSync(computing.results)].map(({ name }) => name.length);
  await eventually(() => kept().length > 0);
  deepStrictEqual(kept(), [64]);
});

test("Looks at many slow files at once begin few runs, which end soon after", {}, async (computing) => {
  await computing.write("t", "x\n");
  for (let i = 0; i < 200; i++) await computing.write(`s${i}.fn`, `text: "${i}"\npipe: slow\n`);
  await computing.write("p.fn", "text: prepared\npipe: sort\n");
  await computing.text("p");
  await computing.write("q.fn", "text: quick\npipe: sort\n");
  const looks = Array.from(
    { length: 200 },
    async (_, i) => (await computing.output(`s${i}`)).look(computing.call()),
  );
  const begun = performance.now();
  strictEqual((await Promise.all(looks)).filter(({ size }) => size > 0).length, 0);
  assertTook(performance.now() - begun, 2000, "Looking at all");
  const { running } = computing.outputs.options.compute;
  ok(running <= 4, `${running} runs that nobody waits for`);
  // Nobody who reads waits for them: they give way.
  const opened = performance.now();
  strictEqual((await computing.text("q")).trim(), "quick");
  recordLatency("a quick recipe beside 200 slow ones", performance.now() - opened);
  await computing.idle();
});

test(
  "Looks at many quick files at once show their lengths, on a busy machine after a while",
  {},
  async (computing) => {
    for (let i = 0; i < 20; i++) await computing.write(`q${i}.fn`, `text: "${i}"\npipe: sort\n`);
    await computing.text("q0");
    const look = async (_: unknown, i: number) => (await computing.output(`q${i}`)).look(computing.call());
    for (let round = 0;; round++) {
      const looks = await Promise.all(Array.from({ length: 20 }, look));
      if (looks.every(({ size }) => size > 0)) return;
      ok(round < 50, `${looks.filter(({ size }) => size > 0).length} of 20`);
      await sleep(100);
    }
  },
);
