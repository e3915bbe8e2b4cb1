/** Directory listings of other 9P servers. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Scripted } from "../../../9p/client/testing/scripted.ts";
import { Client, type Dialect, type Message, Qt, Tree } from "../../../9p/mod.ts";
import { ofBytes, type Parser } from "./parsers.ts";

const qid = { type: Qt.DIR, version: 0, path: 1 };

export const LISTINGS: Readonly<Record<string, Parser>> = {
  // Pages end within entries, and a name comes twice.
  "listings of 9P2000": ofPages("9P2000", 80, ["aa", "bb", "aa", "cc"].map(stat)),
  // Each page repeats the last entry of the one before, as in p9ufs.
  "listings of 9P2000.L": ofPages("9P2000.L", 52, [1, 2, 2, 3, 3].map(dirent)),
};

function ofPages(dialect: Dialect, pageBytes: number, entries: Buffer[]): Parser {
  return ofBytes(async (bytes) => {
    const server = new Scripted(dialect);
    void server.agree().then(async () => {
      for (let next = 0;;) {
        const request = await server.request();
        const at = request.kind === "Tread" ? Number((request as Message<"Tread">).offset) : next;
        if (request.kind === "Treaddir") next += pageBytes;
        const body = { qid, wqid: [], iounit: 0, data: bytes.subarray(at, at + pageBytes) };
        server.reply(`R${request.kind.slice(1)}` as "Rclunk", request.tag, body as never);
      }
    });
    await using client = await Client.start(server, { dialects: [dialect] });
    await using dir = await (await Tree.attach(client)).open("/");
    const names = await Array.fromAsync(dir.list(), ({ name }) => name);
    for (const name of names) assert.doesNotMatch(name, /^\.{0,2}$|[/\0]/);
    if (dialect === "9P2000") assert.equal(new Set(names).size, names.length);
  }, Buffer.concat(entries));
}

function stat(name: string): Buffer {
  const entry = Buffer.alloc(49 + name.length);
  entry[0] = entry.length - 2;
  entry[41] = entry.write(name, 43);
  return entry;
}

function dirent(cookie: number): Buffer {
  const entry = Buffer.alloc(26);
  entry[0] = entry[21] = Qt.DIR;
  entry[13] = cookie;
  entry[22] = entry.write(`n${cookie}`, 24);
  return entry;
}
