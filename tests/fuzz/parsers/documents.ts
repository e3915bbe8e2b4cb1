/** The input of the server `documents`: saved files, stored chunks, and the messages of applications. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { encode } from "cborg";
import { frameOf, SyncFrames } from "../../../lib/io/sync_frames.ts";
import { versionAt } from "../../../servers/documents/files/history.ts";
import { canonical, type JsonObject, parseDocument } from "../../../servers/documents/json/mod.ts";
import { droppedValues } from "../../../servers/documents/merge/dropped_values.ts";
import { decodeChange } from "../../../servers/documents/merge/forks/decode_change.ts";
import { base58 } from "../../../servers/documents/merge/ids.ts";
import {
  type Backend,
  baseOf,
  type Change,
  contentsOf,
  editableText,
  Engine,
  noteOf,
  outlineOf,
  save,
  sha256,
} from "../../../servers/documents/merge/mod.ts";
import { settingsOf } from "../../../servers/documents/settings.ts";
import { parseMessage } from "../../../servers/documents/sync/messages.ts";
import { hex, ofBytes, ofText, type Parser } from "./parsers.ts";

const ID = base58.encode(new Uint8Array(16).fill(7));
const JSON_TEXT =
  '{"items": [{"id": 1, "n": -1.5e3},\n"tea\\u0000", [0, 2], null],\n"notes": "né 😀\\n\\ud83d\\ude00 a b", "": {"a": true}}';
const DATA = Uint8Array.of(1, 2, 3);
const engine = new Engine(60, () => {});
const typed = engine.library.create();
typed.put("_root", "due", 1, "timestamp");
typed.put("_root", "key", DATA, "bytes");
typed.put("_root", "votes", 1, "counter");
typed.put("_root", "big", 2n ** 60n as unknown as number, "int");
const TYPED_LIST = typed.putObject("_root", "l", []);
typed.insert(TYPED_LIST, 0, 1, "counter");
typed.commit(undefined, 0);

export const DOCUMENTS: Readonly<Record<string, Parser>> = {
  "documents' JSON": ofBytes(
    (bytes) => assert.deepEqual(parseDocument(bytes), JSON.parse(new TextDecoder().decode(bytes))),
    Buffer.from(JSON_TEXT),
  ),
  "documents' saves": {
    ...ofBytes((bytes) => {
      const edited = parseDocument(bytes);
      const doc = engine.library.create();
      for (const json of [edited, JSON.parse(JSON_TEXT), edited]) checkSave(doc, json);
      assert.equal(outlineOf(doc.save()).operations, doc.stats().numOps);
      doc.free();
    }, Buffer.from(JSON_TEXT)),
    count: 100,
  },
  "documents' bases": ofText((text) => {
    const base = baseOf(text);
    if (base) assert.deepEqual(baseOf(baseText(base.heads))?.heads, base.heads);
  }, baseText(["01".repeat(32), "ff".repeat(32)]).replace(/ .*/, " 0123456789abcdef 0123456789")),
  "documents' notes": ofText((message) => {
    const note = noteOf({ message });
    if (note) assert.ok(Number.isSafeInteger(note.timeMs));
    for (const id of note?.resolved ?? []) assert.equal(typeof id, "string");
  }, 'lux9 {"timeMs":1,"ticket":"t ann","resolved":["a"],"isRemoval":true,"copiedFrom":"c"}'),
  "documents' notes of removed values": ofText(
    (message) => {
      const change = { message, deps: typed.getHeads() } as Change;
      if (noteOf(change)) Array.from(droppedValues(typed, [change], 1), ({ json }) => json);
    },
    `lux9 {"timeMs":1,"dropped":[["_root","due"],["${TYPED_LIST}",0],["${TYPED_LIST}"]],"merging":["1@aa"]}`,
  ),
  "documents' typed values": {
    ...ofText((text) => {
      const [due, key, votes, big, item] = [...text.toWellFormed().split("\n"), 0, 0, 0, 0].map((word) =>
        /^-?\d{1,15}(\.\d+)?$/.test(`${word}`) ? Number(word) : word
      );
      using stack = new DisposableStack();
      const doc = stack.adopt(typed.clone(), (clone) => clone.free());
      const file = { $base: "now", due, key, votes, big, l: [item] };
      save(doc, file, { id: ID, user: "ann", prose: new Set(), timeMs: 0 });
      // The server reads the operations of every change, to find conflicts.
      doc.getChanges([]).forEach(decodeChange);
      checkSave(doc, contentsOf(doc));
    }, "2027-01-31 14:00+01\nAQIDBA\n7\n9007199254740995\n-2"),
    count: 100,
  },
  "documents' times of versions": ofText(
    (text) => {
      versionAt(typed, text);
      const day = text.slice(0, 10);
      assert.equal(new Date(day).toISOString().slice(0, 10), day);
    },
    "2027-02-28T14:00Z",
    "2027-04-31T14:00:01.5+01:00",
  ),
  "documents' chunks": ofBytes(
    (bytes) => assert.ok(outlineOf(chunkOf(bytes[0], bytes.subarray(1))).operations >= 0),
    hex(`00 0101aa 01${"02".repeat(32)} 010102 014205 7f00 03017e0107`),
    hex(`01 01${"02".repeat(32)} 01aa 010100 0161 0101bb 0201024205 7f00 03017e0107`),
  ),
  "documents' sync messages": ofBytes(
    (bytes) => {
      const message = parseMessage(new Uint8Array(bytes));
      if (message && message.type !== "faulty") {
        assert.equal(parseMessage(encode(message))?.type, message.type);
      }
    },
    encode({ type: "join", senderId: "a", supportedProtocolVersions: ["1"], peerMetadata: {} }),
    encode({ type: "sync", documentId: ID, data: DATA }),
    encode({ type: "ephemeral", documentId: ID, data: DATA, senderId: "a", sessionId: "s", count: 1 }),
  ),
  "documents' frames": ofBytes((bytes) => {
    const sent = [new Uint8Array(bytes), { kind: "link", id: bytes.toString() } as const, new Uint8Array()];
    const stream = Buffer.concat(sent.map(frameOf));
    const frames = new SyncFrames();
    const step = 1 + bytes.length % 11;
    const taken = [];
    for (let at = 0; at < stream.length; at += step) {
      taken.push(...frames.take(stream.subarray(at, at + step)));
    }
    assert.deepEqual(taken, sent);
  }, frameOf(DATA)),
  "documents' options": ofText((text) => {
    const [store, prose, jsonBytes] = text.split("\n");
    const settings = settingsOf({ store, prose, jsonBytes });
    assert.ok(settings.jsonBytes >= 0 && !settings.store.split("/").includes(".."));
  }, "/data/state/\nnotes, body\n1MiB"),
};

function checkSave(doc: Backend, json: JsonObject): void {
  save(doc, { ...json, $base: "now" }, { id: ID, user: "ann", prose: new Set(["notes"]), timeMs: 0 });
  assert.equal(canonical(contentsOf(doc)), canonical(json));
}

function baseText(heads: string[]): string {
  return JSON.parse(editableText(ID, heads, {}, [])).$base;
}

/** With the right checksum, since a wrong one would keep a mutation from the parser. */
function chunkOf(type: number, body: Uint8Array): Uint8Array {
  const header = [type];
  let rest = body.length;
  for (; rest > 127; rest >>= 7) header.push(rest | 128);
  const checked = Buffer.concat([Uint8Array.of(...header, rest), body]);
  return Buffer.concat([hex("856f4a83"), sha256(checked).subarray(0, 4), checked]);
}
