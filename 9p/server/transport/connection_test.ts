import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { Principals } from "../../principal.ts";
import { Engine } from "../engine.ts";
import type { FileServer } from "../file_server.ts";
import { Connection } from "./connection.ts";

/** The reasons that are logged for a client whose every read has this outcome. */
async function logged(read: (into: Uint8Array) => number): Promise<string[]> {
  const reasons: string[] = [];
  const engine = new Engine({} as FileServer, {
    principals: new Principals(),
    onError: ({ reason }) => reasons.push(reason),
  });
  const connection = new Connection(
    engine,
    { address: "test", strict: false, identify: () => assert.fail("nobody attaches") },
    { read: (into) => Promise.try(read, into), write: ({ length }) => Promise.resolve(length), close() {} },
  );
  connection.session.receive = () => {
    throw new TypeError("a bug");
  };
  await connection.run();
  return reasons;
}

Deno.test("a connection logs an unexpected exception, but not that its client has gone", async () => {
  const frame = [7, 0, 0, 0, 100, 0, 0];
  assert.match((await logged((into) => (into.set(frame), frame.length))).join(), /a bug/);
  assert.deepEqual(
    await logged(() => {
      throw new Deno.errors.ConnectionReset("reset");
    }),
    [],
  );
});

Deno.test("clients that waited for memory and have gone do not hold up the event loop together", async () => {
  const MIB = 2 ** 20;
  const engine = new Engine({} as FileServer, { principals: new Principals(), bytesInFlightMax: MIB });
  engine.budget.take(MIB);
  let turn = 0;
  const endedIn = Array.from({ length: 20 }, async () => {
    // Like a socket whose client has gone, this answers at once: the head of a large frame, and then its end.
    const heads = [[0, 0, 16, 0, 118, 0, 0]];
    const connection = new Connection(
      engine,
      { address: "test", strict: false, identify: () => assert.fail("nobody attaches") },
      {
        read: (into) => Promise.resolve(heads.length === 0 ? null : (into.set(heads.pop()!), 7)),
        write: ({ length }) => Promise.resolve(length),
        close() {},
      },
    );
    connection.session.msize = MIB;
    await connection.run();
    return turn;
  });
  await new Promise(setImmediate);
  assert.equal(engine.connections, 20);
  engine.budget.give(MIB);
  for (; engine.connections > 0; turn++) await new Promise(setImmediate);
  assert.equal(new Set(await Promise.all(endedIn)).size, 20);
  assert.equal(engine.budget.used, 0);
});
