import assert from "node:assert/strict";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { type Random, seeded } from "../../../state/disk/mod.ts";
import { amount } from "../../../tests/support/form.ts";
import { O, Qt } from "../../qid.ts";
import { ConnectionLost } from "../connection_lost.ts";
import { attemptFailed, connectionLost, remainingWaitMs } from "./away.ts";
import { reopening, withLock } from "./reopen.ts";
import type { Unanswered } from "./unanswered.ts";
import { untilAnswered } from "./until_answered.ts";

type Request = Unanswered & { readonly old: string; readonly new: string };

/** Names and the files that they lead to, behind a connection that may die at any request, done or not. */
class ScriptedServer {
  readonly names = new Map<string, number>();
  /** Changes that were made since the last request began. */
  done = 0;
  #files = 0;

  constructor(readonly random: Random, readonly deaths: number) {}

  /** By somebody on a connection that lasts. */
  act({ does, ...request }: Request): number | undefined {
    const { names } = this;
    const old = names.get(request.old);
    const isTaken = names.has(request.new);
    if (does === "make" || does === "link") {
      if (isTaken) throw new NineError("EEXIST", request.new);
      if (does === "link" && old === undefined) throw new NineError("ENOENT", request.old);
      names.set(request.new, does === "make" ? ++this.#files : old!);
    } else {
      if (old === undefined) throw new NineError("ENOENT", request.old);
      // rename(2) of two names of one file does nothing.
      if (does === "move" && names.get(request.new) === old) return undefined;
      names.delete(request.old);
      if (does === "move") names.set(request.new, old);
    }
    this.done++;
    return does === "make" ? this.#files : undefined;
  }

  async ask<T>(act: () => T): Promise<T> {
    const lost = new ConnectionLost("beta", new NineError("ECONNRESET", "It died"));
    if (this.random.chance(this.deaths)) throw lost;
    await undefined;
    const answer = act();
    if (this.random.chance(this.deaths)) throw lost;
    return answer;
  }

  send(request: Request): Promise<number | undefined> {
    return untilAnswered<number | undefined>(request, {
      send: () => this.ask(() => this.act(request)),
      look: () => this.ask(() => ({ old: this.names.get(request.old), new: this.names.get(request.new) })),
    });
  }

  randomRequest(): Request {
    const pick = <T>(all: readonly T[]): T => all[this.random.below(all.length)];
    const does = pick(["make", "remove", "move", "link"] as const);
    const names = { old: pick(["a", "b", "c"]), new: pick(["a", "b", "c"]) };
    return does === "make" ? { does, ...names } : { does, file: this.names.get(names.old) ?? -1, ...names };
  }
}

Deno.test("a change is made once, whenever the connection dies, and what is answered was made", async () => {
  for (let seed = 1; seed <= amount(1000, 5000); seed++) {
    const server = new ScriptedServer(seeded(seed), 0.2);
    for (let i = 0; i < 8; i++) {
      const request = server.randomRequest();
      const before = new Map(server.names);
      server.done = 0;
      const failure = await server.send(request).then(() => undefined, (thrown) => thrown);
      const what = `seed ${seed}: ${
        JSON.stringify({ request, before: [...before], failure: String(failure) })
      }`;
      assert.ok(server.done <= 1, what);
      const now = server.names;
      const file = before.get(request.old);
      if (failure !== undefined) {
        const isPossible = (request.does === "make" || file !== undefined) &&
          (request.does === "move" || request.does === "remove" || !before.has(request.new));
        const mayFail = errnoOf(failure) === Errno.EIO || (request.does === "make" && server.done === 1);
        assert.ok(!isPossible || mayFail, what);
        continue;
      }
      if (request.does === "make") assert.ok(server.done === 1 && !before.has(request.new), what);
      else if (request.does === "remove") assert.ok(!now.has(request.old), what);
      else assert.ok(file !== undefined && now.get(request.new) === file, what);
    }
  }
});

Deno.test("a file is never new for two, whoever else makes and removes names meanwhile", async () => {
  let made = 0;
  for (let seed = 1; seed <= amount(1000, 5000); seed++) {
    const server = new ScriptedServer(seeded(seed), 0.2);
    const others = new Set<number | undefined>();
    const meddle = () => {
      if (server.random.chance(0.5)) return;
      try {
        others.add(server.act(server.randomRequest()));
      } catch { /* It was not to be. */ }
    };
    const ask = server.ask.bind(server);
    server.ask = <T>(act: () => T) => (meddle(), ask(act));
    for (let i = 0; i < 8; i++) {
      const request: Request = { does: "make", old: "a", new: "a" };
      const file = await server.send(request).catch(() => undefined);
      if (file === undefined) continue;
      made++;
      assert.ok(!others.has(file), `seed ${seed}`);
    }
  }
  assert.ok(made > 100);
});

Deno.test("a request that ends the server each time is given up", async () => {
  const server = new ScriptedServer(seeded(1), 1);
  let asked = 0;
  const send = () => server.ask(() => asked++);
  const look = () => Promise.resolve({});
  await assert.rejects(
    untilAnswered({ does: "same" }, { send, look }),
    (thrown) => errnoOf(thrown) === Errno.EIO,
  );
});

Deno.test("attempts to connect come less and less often, and requests wait from the loss on", () => {
  let away = connectionLost("it went", 1000);
  assert.equal(away.nextMs, 1000);
  const pauses: number[] = [];
  let now = 1000;
  for (let i = 0; i < 10; i++) {
    away = attemptFailed(away, "nobody there", now, 1);
    pauses.push(away.nextMs - now);
    now = away.nextMs;
  }
  assert.deepEqual(pauses, [100, 200, 400, 800, 1600, 3200, 6400, 10_000, 10_000, 10_000]);
  assert.equal(attemptFailed(connectionLost("", 0), "", 0, 0).nextMs, 50);
  assert.deepEqual([0, 1500, 2500].map((ms) => remainingWaitMs(away, 1000 + ms, 2000)), [2000, 500, 0]);
});

Deno.test("an open file comes back as it was opened, with its locks, and a stream does not", () => {
  const qid = { type: Qt.FILE, version: 3, path: 1 };
  const all = O.RDWR | O.APPEND | O.CREAT | O.EXCL | O.TRUNC;
  assert.equal(reopening({ qid, flags: all, locks: [] }).flags, O.RDWR | O.APPEND);
  assert.throws(
    () => reopening({ qid: { ...qid, version: 0 }, flags: 0, locks: [] }),
    /stream or control file/,
  );
  assert.ok(reopening({ qid: { ...qid, version: 0, type: Qt.DIR }, flags: 0, locks: [] }));

  const lock = { type: "write", start: 0, length: 10, procId: 1, clientId: "a" } as const;
  let locks = withLock(withLock([], lock), { ...lock, start: 20, waits: true });
  assert.deepEqual(locks.map(({ start, waits }) => [start, waits]), [[0, false], [20, false]]);
  locks = withLock(locks, { ...lock, type: "unlock", start: 5 });
  const ranges = (held: typeof locks) => held.map(({ type, start, length }) => `${type} ${start}+${length}`);
  assert.deepEqual(
    ranges(locks),
    ["write 0+5", "write 20+10"],
    "a part that was given back is not taken again",
  );
  assert.deepEqual(ranges(withLock([{ ...lock, length: 0 }], { ...lock, type: "read", start: 5 })), [
    "write 0+5",
    "write 15+0",
    "read 5+10",
  ]);
  assert.deepEqual(withLock(locks, { ...lock, type: "unlock", length: 0 }), []);
  assert.equal(withLock(locks, { ...lock, type: "unlock", length: 0, procId: 2 }).length, 2);
});
