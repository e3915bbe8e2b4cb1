import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Node, secretOf, signerNamed } from "./testing/fixture.ts";
import { admit, joinRequest } from "./invitation.ts";
import { type InvitationLine, invitationLine, parseInvitation } from "./invitation_line.ts";

const LINE: InvitationLine = {
  mesh: "ab".repeat(32),
  inviter: signerNamed("alpha").key,
  addresses: ["tcp!192.168.1.10!4564", "tcp!alpha.example!4564"],
  expires: 2000,
  secret: secretOf("invitation"),
};

Deno.test("invitationLine: parseInvitation returns its contents", () => {
  const line = invitationLine(LINE);
  assert.match(line, /^lux9[a-z2-7]+$/);
  assert.ok(line.length < 350, `${line.length} characters`);
  assert.deepEqual(parseInvitation(line, 1000), LINE);
  const bare = { ...LINE, addresses: [] };
  assert.deepEqual(parseInvitation(invitationLine(bare), 1000), bare);
  assert.throws(() => invitationLine({ ...LINE, addresses: new Array(9).fill("tcp!a!1") }), {
    code: "EINVAL",
  });
});

Deno.test("parseInvitation: a line survives what mail and chat programs do to it", () => {
  const line = invitationLine(LINE);
  const half = line.length >> 1;
  const start = line.slice(0, half);
  const end = line.slice(half);
  const texts = [
    `  ${line}\n`,
    `"${line}"`,
    `“${line}”.`,
    `\`${line}\``,
    `${start}\r\n${end}`,
    `> ${start}\n> ${end}`,
    `${start}=\n${end}`,
    `${start}-\n  ${end}`,
    `lux9 join ${line}`,
    `$ lux9 join '${line}'`,
    line.toUpperCase(),
    `L${line.slice(1)}`,
    `${line} and then lux10 starts`,
    `${start}\u200b${end}`,
  ];
  for (const text of texts) assert.deepEqual(parseInvitation(text, 1000), LINE, text);
});

Deno.test("parseInvitation: says what is wrong with a line", () => {
  const line = invitationLine(LINE);
  const says = (text: string, message: RegExp, now = 1000) =>
    assert.throws(() => parseInvitation(text, now), { message }, text.slice(0, 80));
  says("", /no invitation/);
  says("lux9 join", /no invitation/);
  says("https://example.com/", /no invitation/);
  says(line.slice(0, 8), /cut off/);
  says(line.slice(0, 100), new RegExp(`cut off: 100 of ${line.length} characters`));
  says(line.slice(0, -1), /cut off/);
  says(line.slice(20), /no invitation/);
  says("x".repeat(100_000), /100000 characters/);
  says(line, /expired 3 hours ago.*lux9 invite/, 2000 + 3 * 3600);
  says(line, /expired less than an hour ago/, 2001);
});

Deno.test("parseInvitation: detects any single mistyped character", () => {
  const line = invitationLine(LINE);
  const digits = "abcdefghijklmnopqrstuvwxyz234567";
  fc.assert(
    fc.property(fc.integer({ min: 4, max: line.length - 1 }), fc.constantFrom(...digits), (at, digit) => {
      fc.pre(line[at] !== digit);
      const typed = line.slice(0, at) + digit + line.slice(at + 1);
      try {
        // The last digit may have bits that mean nothing.
        assert.deepEqual(parseInvitation(typed, 1000), LINE);
        assert.equal(at, line.length - 1);
      } catch (thrown) {
        assert.match(String(thrown), /mistyped|cut off/);
      }
    }),
    { seed: 15, numRuns: 300 },
  );
});

Deno.test("admit: refuses what an invitation does not allow, and says what to do", () => {
  const alpha = new Node("alpha").found();
  const line = (secret: Uint8Array) => ({ ...LINE, mesh: alpha.operations.membership.id, secret });
  const beta = signerNamed("beta");
  const says = (request: Uint8Array, key: string, message: RegExp, time = alpha.time) =>
    assert.throws(() => admit(request, key, alpha.operations.membership, time), { message });

  const secret = alpha.invite();
  const request = joinRequest(line(secret), beta.key, "beta");
  says(joinRequest(line(secretOf("other")), beta.key, "beta"), beta.key, /Nobody here knows this invitation/);
  says(joinRequest({ ...line(secret), mesh: "00".repeat(32) }, beta.key, "beta"), beta.key, /another mesh/);
  // A request replayed by another node.
  says(request, signerNamed("gamma").key, /not signed/);
  says(request, beta.key, /expired: ask for a new one: lux9 invite/, alpha.time + 10 * 365 * 86_400);
  says(new Uint8Array(2000), beta.key, /limit/);
  says(new Uint8Array(20), beta.key, /cannot be read|malformed/);
  alpha.admit("beta", secret);
  says(request, beta.key, /was for 1 node, and has been used: .*--uses COUNT/);
  assert.throws(() => joinRequest(line(secret), beta.key, "a b"), { code: "EINVAL" });
});
