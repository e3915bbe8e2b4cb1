import assert from "node:assert/strict";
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
