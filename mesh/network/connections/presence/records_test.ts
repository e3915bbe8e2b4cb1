import assert from "node:assert/strict";
import { Errno } from "../../../../os/mod.ts";
import { newSecretKey, type Signer, signerOf } from "../../../membership/mod.ts";
import { ownClock } from "./testing/streams.ts";
import { type OwnFields, Records } from "./records.ts";

const FIELDS: OwnFields = { addresses: [], links: [], relays: true, through: [], twins: [] };
const [one, other] = [newSecretKey(), newSecretKey()].map((secret) => signerOf(secret));

function recordsOf(signer: Signer, run: string, mesh = "test"): Records {
  const isMember = (key: string) => key === one.key || key === other.key;
  return new Records({ signer, mesh, run, isMember, onNews() {}, onStale() {} });
}

Deno.test("Records: takes a member's newest record, and refuses forged and malformed ones", () => {
  const here = recordsOf(one, "a");
  const there = recordsOf(other, "b");
  const first = there.renew(FIELDS)!.bytes;
  assert.equal(there.renew(FIELDS), undefined);
  const second = there.renew({ ...FIELDS, relays: false })!.bytes;
  const bad = {
    "a wrong signature": second.with(40, second[40] ^ 1),
    "another mesh": recordsOf(other, "b", "another").renew(FIELDS)!.bytes,
    "cut short": second.subarray(0, -1),
    "empty": new Uint8Array(),
  };
  for (const [name, bytes] of Object.entries(bad)) {
    assert.throws(() => here.receive(bytes), { errno: Errno.EPROTO }, name);
  }
  const stranger = recordsOf(signerOf(newSecretKey()), "c").renew(FIELDS)!.bytes;
  assert.deepEqual(
    [second, second, first, stranger].map((bytes) => here.receive(bytes)),
    ["news", "known", "useless", "useless"],
  );
});

Deno.test("Records: outbids an earlier run's record, and knows a twin by its answer", () => {
  using clock = ownClock();
  const earlier = recordsOf(one, "earlier");
  const later = recordsOf(one, "later");
  later.renew(FIELDS);
  let last = earlier.renew(FIELDS)!;
  while (!later.states.isNews(last)) last = earlier.renew({ ...FIELDS, relays: !last.relays })!;
  later.receive(last.bytes);
  const outbid = later.renew(FIELDS)!;
  assert.deepEqual([outbid.sequence, later.hasTwin], [last.sequence + 1, false]);

  earlier.receive(outbid.bytes);
  later.receive(earlier.renew(FIELDS)!.bytes);
  assert.deepEqual([earlier.hasTwin, later.hasTwin], [true, true]);
  assert.deepEqual(later.renew(FIELDS)!.twins, [one.key]);
  clock.ms += 61_000;
  assert.deepEqual(later.renew(FIELDS)!.twins, []);
});
