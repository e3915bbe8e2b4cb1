/**
 * The cost of 9P over the streams of a mesh, next to plain TCP: `deno run -A tests/bench/mesh/streams.ts`. The server, and the relay, are
 * processes of their own. All that connects is on the loopback. Rounds are interleaved, and medians are shown.
 */
import {
  Client,
  Connection,
  dial,
  type Duplex,
  Engine,
  type FileServer,
  type Listener,
  O,
  parseAddress,
  Principals,
  Tree,
} from "../../../9p/mod.ts";
import { newSecretKey, signerOf } from "../../../mesh/membership/mod.ts";
import { Net } from "../../../mesh/network/connections/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { median } from "../report.ts";

const ROUNDS = 5;
const PHASE_MS = 250;
const FILE_BYTES = 16 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;

interface Start {
  readonly secret: string;
  readonly members: string[];
  readonly listen: string[];
  readonly knows: Record<string, string[]>;
}

const [role, text] = Deno.args;
if (role === "member") await serve(JSON.parse(text));
else await measure();

/** A member with a file server, for others and for plain TCP. */
async function serve(start: Start): Promise<void> {
  const engine = new Engine(mem() as FileServer, { principals: new Principals() });
  const listener: Listener = {
    address: "bench",
    identify: () => ({ name: "owner", groups: new Set(["owner"]), standing: "owner" }),
    strict: false,
  };
  const take = (duplex: Duplex) => void new Connection(engine, listener, duplex).run();
  const net = open(start, take);
  const tcp = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  console.log(JSON.stringify({ tcp: `tcp!127.0.0.1!${tcp.addr.port}`, addresses: net.addresses() }));
  for await (const conn of tcp) {
    conn.setNoDelay(true);
    take(conn);
  }
}

function open({ secret, members, listen, knows }: Start, take: (duplex: Duplex) => void): Net {
  const net = new Net({ secret, mesh: "bench", listen, mdns: false, onStream: (s) => take(s.duplex) });
  net.allow(members);
  for (const [key, addresses] of Object.entries(knows)) net.learn(key, addresses);
  return net;
}

async function measure(): Promise<void> {
  const secrets = Array.from({ length: 4 }, newSecretKey);
  const members = secrets.map((secret) => signerOf(secret).key);
  const loopback = ["tcp!127.0.0.1!0"];
  const children: Deno.ChildProcess[] = [];
  const member = async (place: number, listen: string[], knows: Start["knows"]) => {
    const start: Start = { secret: secrets[place], members, listen, knows };
    const args = [
      "run",
      "-A",
      "--no-check",
      "--config",
      "deno.json",
      import.meta.filename!,
      "member",
      JSON.stringify(start),
    ];
    const child = new Deno.Command(Deno.execPath(), { args, stdout: "piped" }).spawn();
    children.push(child);
    const { value } = await child.stdout.getReader().read();
    return JSON.parse(new TextDecoder().decode(value)) as { tcp: string; addresses: string[] };
  };
  try {
    const relay = await member(1, loopback, {});
    const near = await member(2, loopback, {});
    const knows = { [members[1]]: relay.addresses, [members[2]]: near.addresses };
    await member(3, [], { [members[1]]: relay.addresses });
    const net = await open({ secret: secrets[0], members, listen: [], knows }, () => {});
    while (net.peers().some(({ way }) => way === "away")) await new Promise((wake) => setTimeout(wake, 100));
    const ways: Record<string, () => Promise<Duplex>> = {
      "plain TCP": () => dial(parseAddress(near.tcp)),
      direct: () => net.connect(members[2], "9p"),
      relayed: () => net.connect(members[3], "9p"),
    };
    const results = new Map(Object.keys(ways).map((name) => [name, [] as number[][]]));
    for (let i = 0; i < ROUNDS; i++) {
      for (const [name, connect] of Object.entries(ways)) {
        results.get(name)!.push(await round(await connect()));
      }
    }
    console.log("way         getattr p50 µs   p99 µs   16 in flight/s   read MB/s   write MB/s");
    for (const [name, rounds] of results) {
      const medians = rounds[0].map((_, i) => median(rounds.map((round) => round[i])));
      console.log(name.padEnd(12) + medians.map((value) => value.toFixed(0).padStart(12)).join(""));
    }
    await net.close();
  } finally {
    for (const child of children) child.kill("SIGKILL");
  }
  Deno.exit();
}

/** Each kind of request for a while: p50 and p99 of one at a time, µs; how many a second, 16 at a time; MB/s. */
async function round(duplex: Duplex): Promise<number[]> {
  await using tree = await Tree.attach(await Client.start(duplex));
  const times: number[] = [];
  await during(1, async () => {
    const start = performance.now();
    await tree.root.getattr();
    times.push((performance.now() - start) * 1000);
  });
  times.sort((a, b) => a - b);
  const rate = await during(16, () => tree.root.getattr());
  await tree.writeFile("/bulk", new Uint8Array(FILE_BYTES));
  const file = await tree.open("/bulk", O.RDWR);
  const chunk = new Uint8Array(CHUNK_BYTES);
  let next = 0;
  const place = () => (next += CHUNK_BYTES) % FILE_BYTES;
  const read = await during(4, () => file.read(place(), new Uint8Array(CHUNK_BYTES)));
  const written = await during(4, () => file.write(place(), chunk));
  await file.close();
  const megabytes = CHUNK_BYTES / 1e6;
  return [
    times[times.length >> 1],
    times[Math.floor(times.length * 0.99)],
    rate,
    read * megabytes,
    written * megabytes,
  ];
}

/** How many a second, with so many in flight. */
async function during(inFlight: number, ask: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  let count = 0;
  await Promise.all(Array.from({ length: inFlight }, async () => {
    for (; performance.now() - start < PHASE_MS; count++) await ask();
  }));
  return count / (performance.now() - start) * 1000;
}
