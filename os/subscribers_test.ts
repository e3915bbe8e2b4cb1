import assert from "node:assert/strict";
import { Subscribers } from "./subscribers.ts";

Deno.test("Subscribers calls each subscription in order until it is ended, also during an event", () => {
  const event = new Subscribers<[number]>();
  const heard: string[] = [];
  const twice = (n: number) => heard.push(`twice ${n}`);
  const endFirst = event.subscribe(twice);
  event.subscribe(twice);
  event.subscribe((n) => n === 2 && endLast());
  const endLast = event.subscribe((n) => heard.push(`last ${n}`));
  event.once((n) => heard.push(`once ${n}`));
  event.emit(1);
  endFirst();
  endFirst();
  event.emit(2);
  assert.deepEqual(heard, ["twice 1", "twice 1", "last 1", "once 1", "twice 2"]);
  assert.equal(event.size, 2);
});

Deno.test("Subscribers calls the listeners after one that throws, and then throws the first exception", async () => {
  const event = new Subscribers();
  let finished = 0;
  for (const message of ["first", "second"]) {
    event.subscribe(() => {
      throw new Error(message);
    });
  }
  event.subscribe(() => new Promise((next) => setTimeout(next, 0)).then(() => finished++));
  await assert.rejects(event.emitAndWait(), /first/);
  assert.equal(finished, 1);

  let heard = 0;
  event.subscribe(() => heard++);
  assert.throws(() => event.emit(), /first/);
  assert.equal(heard, 1);
  await new Promise((next) => setTimeout(next, 0));
});
