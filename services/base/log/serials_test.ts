import assert from "node:assert/strict";
import { SERIAL_XATTR } from "../../../9p/client_only.ts";
import { Serial } from "../../../faces/fuse/current/serial.ts";
import { Events } from "../../../namespace/mod.ts";
import { c } from "../../../os/libc/mod.ts";
import { Serials } from "./serials.ts";

function followed() {
  const events = new Events();
  const serials = new Serials(events);
  const session = {};
  const heard = [];
  const unlisten = serials.listen((invalidation) => heard.push(invalidation), session);
  const value = new TextDecoder().decode(serials.attribute(SERIAL_XATTR, { session }));
  return { events, serials, session, heard, unlisten, value };
}

Deno.test("a mount is current only when it has applied the invalidations of other sessions", async () => {
  const { events, serials, session, unlisten, value } = followed();
  using serial = Serial.open(value);
  events.invalidate({ file: 1 }, session);
  assert.deepEqual([serial.isCurrent, serial.catchUp()], [true, undefined]);
  events.invalidate({ file: 1 }, {});
  events.invalidate({ file: 2 });
  const caughtUp = serial.catchUp();
  serial.applied(1);
  assert.equal(serial.isCurrent, false);
  serial.applied(1);
  await caughtUp;
  assert.equal(serial.isCurrent, true);
  assert.equal(serials.attribute(SERIAL_XATTR, { session: {} }), undefined);
  unlisten();
  assert.equal(serial.isCurrent, false);
});

Deno.test("no mount is current while changes wait for their report, and a failed report invalidates everything", async () => {
  const { events, heard, unlisten, value } = followed();
  using serial = Serial.open(value);
  const reporting = Promise.withResolvers();
  const reported = events.reportLate(reporting.promise);
  assert.deepEqual([serial.isCurrent, serial.catchUp()], [false, undefined]);
  reporting.reject(new Error("unreadable"));
  await assert.rejects(reported, /unreadable/);
  serial.applied(1);
  assert.deepEqual([heard, serial.isCurrent], [[{}], true]);
  unlisten();
});

Deno.test("the serial of a node that has died, of another node, or in another kind of file proves nothing", () => {
  const { value } = followed();
  const [pid, fd, id] = value.split(" ").map(Number);
  using other = Serial.open(`${pid} ${fd} ${id + 1}`);
  using serial = Serial.open(value);
  assert.deepEqual([other.isCurrent, serial.isCurrent], [false, true]);
  // As at a kill: the file keeps its contents.
  c.close(fd);
  assert.equal(serial.isCurrent, false);
  for (const bad of [`${pid} 1 ${id}`, `../../dev ${fd} ${id}`, ""]) {
    assert.equal(Serial.open(bad), undefined);
  }
});
