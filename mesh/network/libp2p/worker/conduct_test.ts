import assert from "node:assert/strict";
import { MUTE_MS } from "../messages.ts";
import { BYTES, Conduct, INVALID, MESSAGES } from "./conduct.ts";

/** Sends at this rate for some seconds, and counts what is admitted. */
function send(conduct: Conduct, perSecond: number, seconds: number, bytes = 100): number {
  let admitted = 0;
  for (let i = 0; i < perSecond * seconds; i++) {
    admitted += Number(conduct.admit("news", bytes, i * 1000 / perSecond));
  }
  return admitted;
}

Deno.test("Conduct: a neighbour that forwards the floods of five others loses the excess, and is not muted", () => {
  const conduct = new Conduct();
  const admitted = send(conduct, 5 * MESSAGES.rate, 60);
  assert.ok(Math.abs(admitted - MESSAGES.burst - 60 * MESSAGES.rate) <= 2, `${admitted}`);
  assert.equal(conduct.isMuted(60_000), false);
  assert.equal(conduct.admit("blocks", 100, 60_000), true);
});

Deno.test("Conduct: a flood of few large messages is limited and muted too", () => {
  const conduct = new Conduct();
  const bytes = 128 * 1024;
  assert.ok(send(conduct, 500, 5, bytes) * bytes <= BYTES.burst + 5 * BYTES.rate);
  assert.equal(conduct.isMuted(5000), true);
});

Deno.test("Conduct: rare invalid messages are forgiven, and many mute for a while", () => {
  const conduct = new Conduct();
  for (let minute = 0; minute < 100; minute++) conduct.noteInvalid(minute * 60_000);
  const now = 100 * 60_000;
  assert.equal(conduct.isMuted(now - 1), false);
  for (let i = 0; i <= INVALID.burst; i++) conduct.noteInvalid(now);
  assert.deepEqual([conduct.isMuted(now), conduct.isMuted(now + MUTE_MS)], [true, false]);
});
