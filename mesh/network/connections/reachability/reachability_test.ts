import assert from "node:assert/strict";
import type { Identity } from "../../tls/mod.ts";
import type { Listeners } from "../listeners.ts";
import { Reachability } from "./reachability.ts";

const LOCAL = "tcp!192.168.1.2!5641";
const YGGDRASIL = "tcp!200:1::2!5641";

Deno.test("Reachability: a member with Yggdrasil is asked if no neighbour reaches that address", async () => {
  const asked: string[] = [];
  const member = (address: string, reaches: string) => ({
    addresses: [address],
    askReached: () => (asked.push(address), Promise.resolve([reaches])),
  });
  const check = (neighbourReaches: string[]) =>
    new Reachability({
      identity: {} as Identity,
      closing: new AbortController().signal,
      announce: [],
      listeners: { addresses: [LOCAL, YGGDRASIL], ports: [5641] } as Listeners,
      witnesses: () => [{ seen: undefined, askReached: () => Promise.resolve(neighbourReaches) }],
      others: () => [member("tcp!192.168.1.3!5641", LOCAL), member("tcp!200:1::4!5641", YGGDRASIL)],
    }).check();
  assert.deepEqual((await check([LOCAL, YGGDRASIL])).unreachable, []);
  assert.deepEqual(asked, []);
  assert.deepEqual((await check([LOCAL])).reachable, [LOCAL, YGGDRASIL]);
  assert.deepEqual(asked, ["tcp!200:1::4!5641"]);
});
