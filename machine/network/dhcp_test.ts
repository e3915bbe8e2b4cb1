import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { decodeReply, encodeRequest, type Reply, TYPE } from "./dhcp_message.ts";
import { dhcpStep, INITIAL, type Step } from "./dhcp_step.ts";

const MAC = Uint8Array.of(2, 0, 0, 0, 0, 1);
const OFFERED = { address: "10.0.0.9", server: "10.0.0.1", mask: "255.255.240.0", leaseSec: 1000 };

function answer({ state }: Step, type: number, nowMs: number, more: Partial<Reply> = {}): Step {
  const reply = { type, xid: state.xid, nameServers: [], timeServers: [], ...OFFERED, ...more };
  return dhcpStep(state, { kind: "reply", reply }, nowMs, 0.25);
}
const due = ({ state }: Step) => dhcpStep(state, { kind: "due" }, state.dueMs, 0.75);
const started = () => dhcpStep(INITIAL, { kind: "link" }, 0, 0.5);
const bound = () => answer(answer(started(), TYPE.offer, 0), TYPE.ack, 0);

Deno.test("dhcpStep: a lease is renewed at its server, then by broadcast, and given up at its end", () => {
  let step = bound();
  assert.deepEqual([step.state.lease?.address, step.state.lease?.prefix], ["10.0.0.9", 20]);
  const sent: string[] = [];
  while (step.state.lease) {
    const atSec = step.state.dueMs / 1000;
    step = due(step);
    sent.push(`${atSec} ${step.send?.to} ${step.send?.request.ciaddr}`);
  }
  assert.equal(sent[0], "500 10.0.0.1 10.0.0.9");
  assert.ok(sent.includes("875 255.255.255.255 10.0.0.9"));
  assert.equal(sent.at(-1), "1000 255.255.255.255 undefined");
  assert.equal(answer(due(bound()), TYPE.ack, 500_100).state.lease?.endMs, 1_500_000);
});

Deno.test("dhcpStep: strange answers are ignored, and a refusal or silence starts again", () => {
  for (const more of [{ xid: 1 }, { address: "127.0.0.1" }, { address: "0.0.0.0" }, { server: undefined }]) {
    assert.equal(answer(started(), TYPE.offer, 0, more).state.phase, "selecting");
  }
  let asking = answer(started(), TYPE.offer, 0);
  assert.equal(answer(asking, TYPE.ack, 0, { server: "10.0.0.2" }).state.lease, undefined);
  assert.equal(answer(asking, TYPE.ack, 0, { leaseSec: 0, renewSec: 0 }).state.dueMs, 5000);
  assert.equal(answer(due(bound()), TYPE.nak, 500_100).state.lease, undefined);
  for (let i = 0; i < 4; i++) asking = due(asking);
  assert.equal(asking.send?.request.type, TYPE.discover);
  const replugged = dhcpStep(bound().state, { kind: "link" }, 5000, 0.1);
  assert.deepEqual(
    [replugged.send?.request.type, replugged.state.lease?.address],
    [TYPE.discover, "10.0.0.9"],
  );
});

Deno.test("decodeReply: split options are joined, and no cut-off message throws", () => {
  const header = encodeRequest({ type: TYPE.discover, xid: 7 }, MAC, "box").subarray(0, 240);
  header[0] = 2;
  const reply = Buffer.concat([
    header,
    Buffer.of(53, 1, 2, 0, 6, 2, 1, 2, 6, 2, 3, 4, 51, 4, 0, 0, 0, 60, 255),
  ]);
  const { type, xid, nameServers, leaseSec } = decodeReply(reply, MAC)!;
  assert.deepEqual([type, xid, nameServers, leaseSec], [TYPE.offer, 7, ["1.2.3.4"], 60]);
  assert.equal(decodeReply(reply, new Uint8Array(6)), undefined);
  for (let end = 0; end < reply.length - 1; end++) {
    assert.equal(decodeReply(reply.subarray(0, end), MAC)?.leaseSec, undefined);
  }
});
