/** Valid and invalid frames on a held link. */
import assert from "node:assert/strict";
import { writeAll } from "../../../lib/io/write_all.ts";
import { NineError } from "../../../9p/mod.ts";
import { jsonBytes } from "../../../lib/json.ts";
import { amount } from "../../../tests/support/amount.ts";
import { until } from "../../../tests/support/slowness.ts";
import { PortStream } from "../libp2p/port_stream.ts";
import { Held, heldFrame, readHeldFrame } from "./held_frames.ts";
import { HeldLink } from "./held_link.ts";

function link(): { link: HeldLink; other: PortStream; ends: string[]; asked: string[][] } {
  const { port1, port2 } = new MessageChannel();
  const ends: string[] = [];
  const asked: string[][] = [];
  const link = new HeldLink(new PortStream(port1), {
    onAbout() {},
    onTry: (addresses) => Promise.resolve([...addresses]),
    onCall: (_id, kind) => (asked.push([kind]), Promise.reject(new NineError("EACCES", "no"))),
    onDecline() {},
    onEnd: (reason) => ends.push(reason),
  });
  return { link, other: new PortStream(port2), ends, asked };
}

Deno.test("HeldLink: ends at an invalid header, before allocating the body", async () => {
  const about = { addresses: [], seen: "", relays: true, others: {} };
  const bad: Record<string, Uint8Array> = {
    "4 GiB": new Uint8Array([Held.Hint, 0xff, 0xff, 0xff, 0xff]),
    "no such type": heldFrame(99 as Held, new Uint8Array(1)),
    "no JSON": heldFrame(Held.About, new TextEncoder().encode("{")),
    "too many addresses": heldFrame(Held.About, jsonBytes({ ...about, addresses: Array(17).fill("x") })),
    "others that are no keys": heldFrame(Held.About, jsonBytes({ ...about, others: { "../..": [] } })),
    "a call of nothing": heldFrame(Held.Call, new Uint8Array(3)),
  };
  for (const [name, frame] of Object.entries(bad)) {
    const { other, ends } = link();
    await writeAll(other, frame);
    await until(`it ends: ${name}`, () => ends.length === 1);
    assert.doesNotMatch(ends[0], /undefined|TypeError/);
    other.close();
  }
});

Deno.test("HeldLink: answers or ends on arbitrary input", async () => {
  let seed = 11;
  const random = (below: number) => (seed = seed * 48271 % 0x7fffffff) % below;
  for (let i = 0; i < amount(50, 1000); i++) {
    const { link: one, other, ends } = link();
    const body = Uint8Array.from({ length: random(40) }, () => random(256));
    await writeAll(other, heldFrame(1 + random(8), body));
    await writeAll(other, heldFrame(Held.Ping, new Uint8Array(8).fill(7)));
    // The answer to the ping comes last, or the end.
    for (let isOver = false; !isOver;) {
      const frame = await readHeldFrame(other).catch(() => undefined);
      isOver = frame === undefined || (frame.type === Held.Pong && frame.body[0] === 7);
    }
    one.close("The test is over");
    assert.equal(ends.length, 1, `seed 11, frame ${i}`);
    other.close();
  }
});

Deno.test("HeldLink: says why it does not dial back", async () => {
  const { link: one, other, asked } = link();
  const id = "ab".repeat(16);
  await writeAll(other, heldFrame(Held.Call, new TextEncoder().encode(`${id} 9p`)));
  const { type, body } = await readHeldFrame(other);
  assert.deepEqual([type, new TextDecoder().decode(body), asked], [Held.Decline, `${id} no`, [["9p"]]]);
  one.close("The test is over");
  other.close();
});
