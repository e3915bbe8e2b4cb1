import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Client, type Dialect, type Message, Qt, S, Tree } from "../mod.ts";
import { Scripted } from "./testing/scripted.ts";

const NAMES = Array.from({ length: 700 }, (_, i) => `name${1000 + i}`);
const qid = { type: Qt.DIR, version: 0, path: 1 };

/** Lists a server's root twice by one fid. `page` gives the bytes of each reply. */
async function checkListing(
  dialect: Dialect,
  page: (request: Message<"Tread" | "Treaddir">, isFirst: boolean) => Uint8Array,
  { names = NAMES, iounit = 0 } = {},
): Promise<void> {
  const server = new Scripted(dialect);
  const unread = new Set<number>();
  void server.agree().then(async () => {
    for (;;) {
      const request = await server.request();
      const { fid } = request as Message<"Tread">;
      if (request.kind.endsWith("open")) unread.add(fid);
      const data = (request.kind === "Tread" || request.kind === "Treaddir") &&
        page(request, unread.delete(fid));
      server.reply(
        `R${request.kind.slice(1)}` as "Rclunk",
        request.tag,
        { qid, wqid: [], iounit, data } as never,
      );
    }
  });
  await using client = await Client.start(server, { dialects: [dialect] });
  await using dir = await (await Tree.attach(client)).open("/");
  for (const _ of [1, 2]) {
    const entries = await Array.fromAsync(dir.list());
    assert.deepEqual(entries.map(({ name }) => name), names);
    assert.equal(entries[0].mode & S.IFMT, S.IFDIR);
  }
}

Deno.test("a listing is whole where each fid answers only once, as in p9ufs", () => {
  const entries = NAMES.map((name, i) => {
    // qid[13] offset[8] type[1] name[s]
    const entry = Buffer.alloc(32);
    entry[0] = entry[21] = Qt.DIR;
    entry.writeUInt32LE(i + 1, 13);
    entry[22] = entry.write(name, 24);
    return entry;
  });
  return checkListing(
    "9P2000.L",
    ({ offset, count }, isFirst) =>
      Buffer.concat(
        isFirst ? entries.slice(Math.max(Number(offset) - 1, 0)).slice(0, Math.floor(count / 32)) : [],
      ),
  );
});

/** For names of 8 bytes. */
function statsOf(names: string[]): (request: Message<"Tread" | "Treaddir">) => Uint8Array {
  const all = Buffer.concat(names.map((name) => {
    // size[2] type[2] dev[4] qid[13] mode[4] atime[4] mtime[4] length[8] name[s] uid[s] gid[s] muid[s]
    const stat = Buffer.alloc(57);
    stat[0] = stat.length - 2;
    stat[8] = Qt.DIR;
    stat[41] = stat.write(name, 43);
    return stat;
  }));
  return ({ offset, count }) => all.subarray(Number(offset), Number(offset) + count);
}

Deno.test("a listing is whole where replies end within an entry, as in pyroute2", () =>
  checkListing("9P2000", statsOf(NAMES)));

Deno.test("a listing warns when it has too many names to leave out repeats", async () => {
  const names = Array.from({ length: 100_002 }, (_, i) => `${1e7 + i}`);
  const warnings: string[] = [];
  using restored = new DisposableStack();
  restored.adopt(console.warn, (warn) => console.warn = warn);
  console.warn = (text) => warnings.push(text);
  await checkListing("9P2000", statsOf(names), { names });
  assert.equal(warnings.length, 2);
  assert.match(warnings[0], /more than 100000 names/);
});

Deno.test("an overlong name is an error, and not the end of a listing, with a tiny iounit", async () => {
  const entry = Buffer.alloc(24 + 4095);
  entry[13] = 1;
  entry.writeUInt16LE(entry.write("n".repeat(4095), 24), 22);
  await assert.rejects(
    checkListing("9P2000.L", ({ count }) => count < entry.length ? Buffer.of() : entry, { iounit: 128 }),
    /not a file name/,
  );
});
