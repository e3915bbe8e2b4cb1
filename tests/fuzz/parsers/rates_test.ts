/** Each rate of the manual is allowed, and a little more is not. */
import assert from "node:assert/strict";
import { PeerScore } from "../../../mesh/network/libp2p/worker/peer_score.ts";
import { AuditLog } from "../../../node/audit/audit_log.ts";
import { inFolder } from "../../support/lux9_command.ts";

const GOSSIP: Record<
  string,
  [burst: number, perMinute: number, isTaken: (score: PeerScore, ms: number) => boolean]
> = {
  "messages": [2000, 200 * 60, (score, ms) => score.admit("news", 1, ms)],
  "MiB": [16, 2 * 60, (score, ms) => score.admit("news", 1 << 20, ms)],
  "messages with the dropped ones": [
    12_000,
    2200 * 60,
    (score, ms) => score.admit("news", 1, ms) || !score.isMuted(ms),
  ],
  "invalid messages": [10, 6, (score, ms) => {
    score.noteInvalid(ms);
    return !score.isMuted(ms);
  }],
};

for (const [name, [burst, perMinute, isTaken]] of Object.entries(GOSSIP)) {
  Deno.test(`gossip takes ${burst} ${name} at once, and ${perMinute} a minute`, () => {
    function takesAll(count: number, withinMs: number) {
      const score = new PeerScore();
      for (let i = 0; i < count; i++) if (!isTaken(score, i * withinMs / count)) return false;
      return true;
    }
    assert.deepEqual([takesAll(burst, 0), takesAll(burst + 1, 0)], [true, false]);
    const spanMs = 30 * burst / perMinute * 60_000;
    assert.deepEqual([takesAll(30 * burst, spanMs), takesAll(32 * burst, spanMs)], [true, false]);
  });
}

Deno.test("the audit log records 100 refusals of a user in a second, and counts the next", () =>
  inFolder(async (folder) => {
    const log = new AuditLog(folder);
    for (const user of [...Array(101).fill("ann"), "bob"]) {
      log.record({ user, action: "read", path: "/a", effect: "deny", rule: "r" });
    }
    await log.close();
    const text = [...Deno.readDirSync(folder)].map(({ name }) => Deno.readTextFileSync(`${folder}/${name}`))
      .join("");
    assert.equal(text.match(/"ann","action"/g)?.length, 100);
    assert.match(text, /"bob","action"[^]*"ann","moreRefusals":1\b/);
  }));
