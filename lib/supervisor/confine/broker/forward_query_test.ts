/** A server's lookups, against a name server of the test's own that has no TCP. */
import assert from "node:assert/strict";
import type { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import dns from "dns-packet";
import { duplexPair } from "../../../io/duplex_pair.ts";
import { byStream } from "./dns_channels.ts";
import { forwardQuery } from "./forward_query.ts";
import { resolverOptions } from "./machine_hosts.ts";
import { serveNames } from "./name_service.ts";

const MANY = Array.from({ length: 40 }, (_, i) => `192.0.2.${i}`);
const ANSWERS: Record<string, dns.Answer[]> = {
  "www.test": [
    { name: "www.test", type: "CNAME", ttl: 300, data: "cdn.test" },
    { name: "cdn.test", type: "A", ttl: 60, data: "192.0.2.7" },
  ],
  "_db._tcp.test": [{ name: "_db._tcp.test", type: "SRV", data: { port: 5432, target: "db.test" } }],
  "slow.test": [],
};

function queryOf(id: number, name: string, type: dns.RecordType = "A", udpPayloadSize = 0): Buffer {
  const additionals = udpPayloadSize ? [{ name: ".", type: "OPT", udpPayloadSize } as dns.OptAnswer] : [];
  return dns.encode({ id, type: "query", questions: [{ name, type }], additionals });
}

Deno.test("a server's lookups behave like a real resolver's", async (t) => {
  const slow = Promise.withResolvers<void>();
  await using udp = createSocket("udp4").bind(0, "127.0.0.1");
  await once(udp, "listening");
  udp.on("message", async (query, { port }) => {
    const { id, questions } = dns.decode(query);
    const answers = ANSWERS[questions![0].name];
    if (questions![0].name === "slow.test") await slow.promise;
    udp.send(
      dns.encode({ id, type: "response", flags: answers ? 0 : 3, questions, answers }),
      port,
      "127.0.0.1",
    );
  });
  const server = { hostname: "127.0.0.1", port: udp.address().port };
  const found: string[] = [];
  const [ours, theirs] = duplexPair();
  const client = byStream(ours);
  const served = serveNames(
    { ...byStream(theirs), isStream: false },
    {
      isLocal: () => false,
      addresses: (name) =>
        name === "many.short" ? Promise.resolve(MANY) : Promise.reject({ code: "ENOTFOUND" }),
      forward: (query, needsWhole, signal) => forwardQuery(query, [server], needsWhole, signal),
      found: (name, addresses) => found.push(...addresses.map((address) => `${name} ${address}`)),
    },
  );
  async function ask(query: Buffer): Promise<dns.DecodedPacket> {
    await client.write(query);
    return dns.decode((await client.read())!);
  }

  await t.step("late answers hold up no other, which has its alias and its times to live", async () => {
    for (let id = 100; id < 200; id++) await client.write(queryOf(id, "slow.test"));
    const { id, answers } = await ask(queryOf(1, "www.test"));
    assert.equal(id, 1);
    assert.deepEqual(answers, dns.decode(dns.encode({ answers: ANSWERS["www.test"] })).answers);
    assert.deepEqual(found, ["www.test 192.0.2.7"]);
    slow.resolve();
    for (let left = 100; left > 0; left--) await client.read();
  });

  await t.step("SRV needs no TCP", async () => {
    assert.equal((await ask(queryOf(2, "_db._tcp.test", "SRV"))).answers![0].type, "SRV");
  });

  await t.step(
    "a host that the name server lacks is looked for on the machine, and EDNS sets the size",
    async () => {
      assert.equal((await ask(queryOf(3, "none.test"))).flags! & 0xf, 3);
      assert.ok((await ask(queryOf(4, "many.short"))).flag_tc);
      const { answers, additionals } = await ask(queryOf(5, "many.short", "A", 1232));
      assert.deepEqual([answers!.length, additionals![0].type], [MANY.length, "OPT"]);
    },
  );

  await t.step("a name server that is down gives way to the next", async () => {
    const closed = createSocket("udp4").bind(0, "127.0.0.1");
    await once(closed, "listening");
    const down = { hostname: "127.0.0.1", port: closed.address().port };
    await closed[Symbol.asyncDispose]();
    assert.equal(await forwardQuery(queryOf(6, "www.test"), [down], false), "unreachable");
    assert.equal(
      dns.decode(await forwardQuery(queryOf(6, "www.test"), [down, server], false) as Buffer).id,
      6,
    );
  });
  ours.close();
  await served;
});

Deno.test("a question that its client has given up is not asked again, and gets no made-up reply", async () => {
  await using silent = createSocket("udp4").bind(0, "127.0.0.1");
  await once(silent, "listening");
  const server = { hostname: "127.0.0.1", port: silent.address().port };
  let asked = 0;
  silent.on("message", () => asked++);
  const reads = [() => queryOf(1, "dead.test"), () => once(silent, "message").then(() => undefined)];
  const replies = [];
  await serveNames(
    {
      isStream: false,
      read: async () => await reads.shift()(),
      write: (reply) => replies.push(reply),
      close() {},
    },
    {
      isLocal: () => false,
      forward: (query, _, signal) => forwardQuery(query, [server, server], false, signal),
    },
  );
  assert.deepEqual([asked, replies], [1, []]);
});

Deno.test("the options of resolv.conf count, within its bounds", () => {
  assert.deepEqual(resolverOptions("# options timeout:9\n"), { ndots: 1, timeoutMs: 5000, attempts: 2 });
  assert.deepEqual(
    resolverOptions("options timeout:1 attempts:99\noptions ndots:0"),
    { ndots: 0, timeoutMs: 1000, attempts: 5 },
  );
});
