import assert from "node:assert/strict";
import { MUTE_MS } from "../messages.ts";
import { BYTES, INVALID, MESSAGES, PeerScore } from "./peer_score.ts";

/** Sends at this rate for some seconds, and counts what is admitted. */
function send(score: PeerScore, perSecond: number, seconds: number, bytes = 100): number {
  let admitted = 0;
  for (let i = 0; i < perSecond * seconds; i++) {
    admitted += Number(score.admit("news", bytes, i * 1000 / perSecond));
  }
  return admitted;
}

Deno.test("PeerScore: a neighbour that forwards the floods of five others loses the excess, and is not muted", () => {
  const score = new PeerScore();
  const admitted = send(score, 5 * MESSAGES.rate, 60);
  assert.ok(Math.abs(admitted - MESSAGES.burst - 60 * MESSAGES.rate) <= 2, `${admitted}`);
  assert.equal(score.isMuted(60_000), false);
  assert.equal(score.admit("blocks", 100, 60_000), true);
});

Deno.test("PeerScore: a flood of few large messages is limited and muted too", () => {
  const score = new PeerScore();
  const bytes = 128 * 1024;
  assert.ok(send(score, 500, 5, bytes) * bytes <= BYTES.burst + 5 * BYTES.rate);
  assert.equal(score.isMuted(5000), true);
});

Deno.test("PeerScore: rare invalid messages are forgiven, and many mute for a while", () => {
  const score = new PeerScore();
  for (let minute = 0; minute < 100; minute++) score.noteInvalid(minute * 60_000);
  const now = 100 * 60_000;
  assert.equal(score.isMuted(now - 1), false);
  for (let i = 0; i <= INVALID.burst; i++) score.noteInvalid(now);
  assert.deepEqual([score.isMuted(now), score.isMuted(now + MUTE_MS)], [true, false]);
});
