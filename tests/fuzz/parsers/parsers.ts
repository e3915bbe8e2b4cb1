/** The parsers in TypeScript, each with valid inputs. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import { errnoOfPhrase } from "../../../9p/errno_of_phrase.ts";
import { parseAddress } from "../../../9p/mod.ts";
import { parseLine } from "../../../cli/help/completion/shell_line.ts";
import { parseFleet } from "../../../cli/deploy/fleet.ts";
import { parseReference } from "../../../cli/cpu/exec/oci/reference.ts";
import { readSocksRequest } from "../../../cli/forward/socks.ts";
import { decodePax, encodePax } from "../../../cli/tar/pax.ts";
import { parseScope } from "../../../faces/access/scope.ts";
import { parseMessage } from "../../../faces/mcp/message.ts";
import { parseIf } from "../../../faces/webdav/if_header.ts";
import { davDocument, elementsOf, formatXml, parseXml } from "../../../faces/webdav/xml.ts";
import { parseDuration, parseSize } from "../../../lib/amounts.ts";
import { matchesGlob, parseGlob } from "../../../lib/text/glob.ts";
import { textOf } from "../../../lib/text/saved_text.ts";
import { quoteWord, splitLines, splitWords } from "../../../lib/text/words.ts";
import { decodeReply } from "../../../machine/network/dhcp_message.ts";
import { parseJson } from "../../../mesh/network/connections/parcels.ts";
import { offer, whyNoPath } from "../../../mesh/network/connections/punch/offer.ts";
import { replyBody } from "../../../mesh/network/port_mapping/pcp_router.ts";
import { FRAME_HEAD_BYTES, frameHead, ResumableStream } from "../../../mesh/network/resumable/mod.ts";
import { parseAddressRange } from "../../../node/config/schema/address_range.ts";
import { parseConfig } from "../../../node/config/schema/config.ts";
import { parsePolicy } from "../../../policies/text/policy_file.ts";
import { parseEndpoint } from "../../../servers/net/address.ts";
import { IgnoreRules } from "../../../services/folders/sync/ignore/ignore_rules.ts";
import { parseTerms } from "../../../services/search/terms.ts";
import { failureOf, replyOf } from "../../../services/vaults/bucket/replies.ts";
import type { S3 } from "../../../services/vaults/bucket/s3.ts";
import { readState } from "../../../services/vaults/bucket/state.ts";
import { checksumOf, packCatalog, seal, unpackCatalog, unseal } from "../../../services/vaults/format/mod.ts";
import { type BucketSettings, packState } from "../../../services/vaults/store/mod.ts";
import { decode, encode, type Operation } from "../../../state/operation/mod.ts";
import { galleryFolder } from "../../../translators/gallery/gallery.ts";
import { parseManifest } from "../../../translators/manifest/manifest.ts";
import { formatPipeline, parsePipeline } from "../../../translators/pipeline/mod.ts";
import { parseRecipe } from "../../../translators/recipe/recipe.ts";
import { serverTimeMs } from "../../../machine/network/sntp.ts";
import { parseFirmwareLog } from "../../../mesh/attestation/tpm/firmware_log.ts";
import { parseManifest as parseReleaseManifest } from "../../../node/releases/manifest/manifest.ts";

export interface Parser {
  readonly samples: readonly Uint8Array[];
  /** The number of mutated inputs, for a parser that is too slow for the usual number. */
  readonly count?: number;
  /** Refuses by a NineError. Any other exception is a fault. */
  run(input: Buffer): unknown;
}

export const ofText = (run: (text: string) => unknown, ...samples: string[]): Parser => ({
  samples: samples.map((text) => Buffer.from(text)),
  run: (input) => run(input.toString()),
});
export const ofBytes = (run: Parser["run"], ...samples: Uint8Array[]): Parser => ({ samples, run });
export const hex = (digits: string): Buffer<ArrayBuffer> => Buffer.from(digits.replaceAll(" ", ""), "hex");

export const BUCKET = {
  endpoint: "https://s3.example.org",
  keys: { id: "KEYID", secret: "hunter2" },
} as BucketSettings;
const DATA = Buffer.from("contents");
const OBJECT = seal(DATA);
const PCP_BODY = `${"07".repeat(12)} 06000000 1609 1609 ${"00".repeat(10)} ffff 0b000001`;

export const PARSERS: Readonly<Record<string, Parser>> = {
  "S3 replies": ofText(
    (text) => {
      for (const status of [301, 403, 500]) {
        const { message } = failureOf(replyOf(new Response(null, { status }), Buffer.from(text)), BUCKET);
        assert.ok(message.length < 1000 && !message.includes("hunter2"), message);
      }
    },
    '<?xml version="1.0"?>\n<Error a="b">\n<Code>Denied</Code>\n<Message>hunter2 &amp; <![CDATA[x]]></Message></Error>',
  ),
  "a bucket's state": ofBytes(
    async (bytes) => {
      const s3 = { get: () => Promise.resolve({ bytes, etag: "e" }) } as unknown as S3;
      const { state, isDamaged } = await readState(s3, "v", new AbortController().signal);
      assert.ok(state ? !state.name || DATA.equals(state.head) : isDamaged);
    },
    packState({ nonce: "n", name: `000000000001-${checksumOf(DATA)}`, writer: "w", untilMs: 1, head: DATA }),
  ),
  "a vault's objects": ofBytes(
    (bytes) => assert.equal(unseal(OBJECT.ref, bytes) !== undefined, bytes.equals(OBJECT.sealed)),
    OBJECT.sealed,
  ),
  "a vault's catalog": ofBytes(
    (bytes) => assert.ok(bytes.equals(packCatalog(unpackCatalog(bytes)))),
    hex(`${"01".repeat(48)} 01000000 ${"02".repeat(32)} 08000000`.repeat(2)),
    hex(`${"01".repeat(48)} 01000000 ${"02".repeat(32)} 08000080 00010000`),
  ),
  "operations of the log": ofBytes((bytes) => {
    const operation = decode(bytes[0], bytes.subarray(1));
    if (operation.kind === "chunks") assert.ok(operation.table);
    assert.deepEqual(recordOf(decode(bytes[0], recordOf(operation).subarray(1))), recordOf(operation));
  }, ...operations().map(recordOf)),
  "PCP replies": ofBytes((bytes) => {
    const body = replyBody(hex(`0201 ${"00".repeat(22)} ${PCP_BODY}`), bytes);
    assert.ok(!body || body.length >= 36 && body.subarray(0, 12).every((byte) => byte === 7));
  }, hex(`0281 ${"00".repeat(22)} ${PCP_BODY}`)),
  "DHCP replies": ofBytes(
    (bytes) => decodeReply(bytes, new Uint8Array(6)),
    hex(
      `02 ${
        "00".repeat(235)
      } 63825363 350105 340103 0104ffffff00 03040a000001 330400000e10 7908180a00010a000001 ff`,
    ),
  ),
  "SNTP replies": ofBytes(
    (bytes) => assert.ok((serverTimeMs(bytes, DATA) ?? 0) >= 0),
    hex(`2402 ${"00".repeat(22)} ${DATA.toString("hex")} ${"ee".repeat(16)}`),
  ),
  "a firmware's event log": ofBytes(
    (bytes) => assert.ok(parseFirmwareLog(bytes).every(({ digest }) => digest.length === 64)),
    Deno.readFileSync(new URL("../../../mesh/attestation/tpm/testdata/ovmf_event_log.bin", import.meta.url)),
  ),
  "manifests of releases": ofText(
    (text) => {
      for (const { path } of parseReleaseManifest(text).files) {
        assert.equal(resolve("/v", path), `/v/${path}`);
      }
    },
    JSON.stringify({
      version: "1.2.3-rc.1",
      arch: "x86_64",
      storageFormat: 8,
      files: [{ path: "a/b", sha256: "0".repeat(64), size: 1 }],
    }),
  ),
  "offers of a punch": ofText(
    (text) => {
      const other = parseJson(offer, Buffer.from(text));
      assert.ok(other.addresses.every(({ host }) => /^[\da-f.:]+$/i.test(host)));
      whyNoPath(other, other, 1);
    },
    '{"port":5641,"addresses":[{"host":"192.0.2.1","port":1},{"host":"2001:db8::1","port":2}],"seenPort":null}',
  ),
  "frames of a resumable stream": ofBytes(
    async (bytes) => assert.deepEqual(await resumed(bytes, 7), await resumed(bytes, Infinity)),
    Buffer.concat([
      frame(1, 0, 1),
      frame(0, 0, 8),
      DATA,
      frame(3, 1),
      frame(4, 1),
      frame(2, 4),
      frame(0, 0, 8),
      DATA,
    ]),
  ),
  "SOCKS requests": ofBytes(
    async (bytes) => assert.doesNotMatch((await readSocksRequest(sender(bytes, 3))).host, /[\s!]/),
    ...["01 7f000001", "03 03612e62", `04 ${"01".repeat(16)}`].map((address) =>
      hex(`050100 050100 ${address} 0050`)
    ),
  ),
  "pax headers": ofBytes(decodePax, encodePax(new Map([["path", DATA], ["GNU.sparse.offset", DATA]]))),
  "saved texts": ofBytes(
    (bytes) => textOf(bytes),
    Buffer.from("\ufeffé\r\n😀", "utf16le"),
    hex("fffe0000 41000000"),
    Buffer.from("é\n😀"),
  ),
  "fleet.yaml": ofText(
    (text) => parseFleet(text, "f"),
    "hosts:\n  - host: ann@pi\n    role: relay\n  - {host: b, name: b, config: b.yaml}\n",
  ),
  "lux9.yaml": ofText(
    parseConfig,
    'listen: ["tcp!127.0.0.1!5640"]\nmounts:\n  - {at: /a, host: /tmp}\n  - at: /b\n    volume: b\nmesh:\n  listen: ["tcp!*!0"]\n  bytesPerSecond: 1MiB\n',
  ),
  "policies": ofText(
    (text) => parsePolicy("f", text),
    "rules:\n  - deny: [write]\n    who: 'node:alpha'\n    path: /data/**/*.txt\n    reason: no\n",
  ),
  "recipes": ofText(
    (text) => parseRecipe(text, "f.fn"),
    "from: ../a/*.csv\npipe: sort:reverse=true,head:1\n",
    "from: [a, b]\npipe: [sha256]\n",
    'each: [a/*.md, b/**]\nas: "{dir}/{stem}.html"\nexclude: [drafts]\nusing: {menu: m.csv}\npipe: [{name: head, with: {n: 01}}]\n',
  ),
  "pipelines": ofText((text) => {
    const written = formatPipeline(parsePipeline(text));
    assert.equal(formatPipeline(parsePipeline(written)), written);
  }, `jq:{a: [.x, "\\"]"]},grep:'a,b':n=%2C,\n wc\n`),
  "manifests": ofText(parseManifest, Deno.readTextFileSync(`${galleryFolder("head")}/manifest.yaml`)),
  "globs": ofText((text) => {
    for (const sets of [false, true, "git"] as const) {
      matchesGlob(parseGlob(text, { sets, escape: { atEnd: "" } }), [..."aab*1.txt"]);
    }
  }, "*a[!a-c]\\*[[:digit:]].t?t"),
  "ignore files": ofText(
    (text) => new IgnoreRules(text, "").ignores("a/b/c.o", false),
    "# c\n*.[oa]\n!/a/**/c.?\r\nb/ \n\\#[[:alpha:]]\n",
  ),
  "sizes and durations": ofText(
    (text) => assert.ok(!(parseSize(text) < 0 || parseDuration(text) < 0)),
    "1.5 GiB",
    "1.5 hours",
  ),
  "lines of ctl files": ofText((text) => {
    for (const words of splitLines(text).map(splitWords)) {
      assert.deepEqual(splitWords(words.map(quoteWord).join(" ")), words);
    }
  }, "bind 'a b' 'it''s\n' ''\nsync\n"),
  "WebDAV's XML": ofText((text) => {
    const xml = formatXml(parseXml(Buffer.from(text)));
    assert.equal(formatXml(elementsOf(parseXml(Buffer.from(davDocument("prop", xml))))[0]), xml);
  }, '<D:set xmlns:D="DAV:">\n<a xmlns="u" xml:lang="en">&#13;<![CDATA[<]]></a>\n</D:set>'),
  "If headers": ofText(parseIf, '</a> (<urn:x> [W/"e"]) (Not <DAV:no-lock>)'),
  "MCP messages": ofText(
    (text) => parseMessage(Buffer.from(text)),
    '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"a":[1]}}',
  ),
  "error texts of Plan 9": ofText(
    (text) => assert.ok(errnoOfPhrase(text) > 0),
    "'it''s' does not exist",
    'create/wstat -- file exists: "a"',
    '{"class": "OSError", "argv": [2, "No such file or directory"], "str": ""}',
  ),
  "search terms": ofText(parseTerms, 'tax* "two words"* 漢字'),
  "scopes": ofText(parseScope, "/data/a:read"),
  "dial strings": ofText(parseAddress, "tcp!a.example!564", "unix!/a/b"),
  "addresses of /net": ofText((text) => parseEndpoint(text, "tcp"), "a.example!80", "::1!80"),
  "address ranges": ofText(parseAddressRange, "10.0.0.0/8:1-90", "[2001:db8::]/32:*", "a.example:80"),
  "image references": ofText(parseReference, `docker://a.example:1/b/c@sha256:${"0".repeat(64)}`),
  "lines to complete": ofText(parseLine, `lux9 cat "a b" 'c' d\\ e`),
};

function operations(): Operation[] {
  const time = { sec: 1, nsec: 2 };
  const fields = {
    by: "ann",
    name: "né",
    toName: "b",
    uid: "u",
    gid: "g",
    target: "",
    snapshot: "s",
    path: "/",
    time,
    atime: time,
    mtime: time,
    ino: 2,
    parent: 1,
    toParent: 1,
    eid: 3,
    mode: 0o644,
    flags: 0,
    rdev: 0,
    offset: 0,
    spool: 1,
    position: 0,
    size: 1,
    table: DATA,
    value: DATA,
    held: [1],
  };
  return "create file chunks link unlink rename attributes write settle forget xattr snapshot unsnapshot restore receive"
    .split(" ").map((kind) => ({ kind, ...fields }) as Operation);
}

function recordOf(operation: Operation): Buffer {
  const { type, payload } = encode(operation);
  return Buffer.concat([Buffer.of(type), payload]);
}

export function frame(type: number, number: number, count = 0): Uint8Array {
  const head = new Uint8Array(FRAME_HEAD_BYTES);
  frameHead(head, 0, type, number, count);
  return head;
}

/** A connection that sends these bytes in pieces, and takes any. */
export function sender(bytes: Buffer, pieceBytes: number): Pick<Deno.Conn, "read" | "write" | "close"> {
  let at = 0;
  return {
    read(into) {
      const count = bytes.copy(into, 0, at, Math.min(bytes.length, at + pieceBytes));
      at += count;
      return Promise.resolve(count || null);
    },
    write: ({ length }) => Promise.resolve(length),
    close() {},
  };
}

/** The data that a stream delivers from these frames. */
export async function resumed(frames: Buffer, pieceBytes: number): Promise<Uint8Array> {
  const stream = new ResumableStream(true);
  stream.push(DATA);
  await new Promise<void>((close) => stream.attach({ ...sender(frames, pieceBytes), close }));
  stream.destroy();
  const data = new Uint8Array(frames.length);
  return data.subarray(0, await stream.read(data) ?? 0);
}
