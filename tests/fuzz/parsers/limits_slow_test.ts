/** Each limit takes an input that reaches it, and refuses one that is just above it. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { deflateRawSync } from "node:zlib";
import { encode } from "cborg";
import { parseXml } from "../../../faces/webdav/xml.ts";
import { readParcel } from "../../../mesh/network/connections/parcels.ts";
import { UNREAD_BYTES_MAX } from "../../../mesh/network/resumable/resumable_stream.ts";
import { parseConfig } from "../../../node/config/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { parseDocument } from "../../../servers/documents/json/mod.ts";
import { inflate } from "../../../servers/documents/merge/binary_format.ts";
import { noteOf } from "../../../servers/documents/merge/mod.ts";
import { parseMessage } from "../../../servers/documents/sync/messages.ts";
import { SERVICE_KEYS } from "../../../services/mod.ts";
import { textsOf } from "../../../services/vaults/bucket/replies.ts";
import { LIST } from "../../../translators/listing/mod.ts";
import { parsePipeline } from "../../../translators/pipeline/mod.ts";
import { findUnboundedBuiltin, splitInterpreter } from "../../../translators/script/mod.ts";
import { runModule } from "./modules.ts";
import { frame, hex, PARSERS, resumed, sender } from "./parsers.ts";
import { encodeHeader } from "../../../cli/tar/header.ts";
import { TarReader } from "../../../cli/tar/mod.ts";
import { parseFirmwareLog } from "../../../mesh/attestation/tpm/firmware_log.ts";

const KIB = 1024;
const run = (name: string, text: string) => PARSERS[name].run(Buffer.from(text));
const padded = (name: string) => (count: number) =>
  run(name, `${PARSERS[name].samples[0]}#`.padEnd(count, "x"));
const list = (item: string, count: number) => `[${Array(count).fill(item)}]`;
const nested = (count: number, open = "[", close = "]") => open.repeat(count) + close.repeat(count);

/** Reads headers of these sizes, which have six digits. */
function readPaxHeaders(type: string, sizes: number[]) {
  const fields = { path: Buffer.from("a"), target: Buffer.of(), mode: 0, uid: 0, gid: 0, mtime: 0 };
  const blocks = sizes.flatMap((size, i) => [
    encodeHeader({ ...fields, uname: "", gname: "", major: 0, minor: 0, type, size }),
    Buffer.from(`${`${size} key${i}=`.padEnd(size - 1)}\n`),
    Buffer.alloc(-size & 511),
  ]);
  return new TarReader(sender(Buffer.concat(blocks), Infinity)).next();
}

const config = (text: string) => parseConfig(text, "f", SERVICE_KEYS);
const backup = (settings: string) => config(`folders: [{folder: /a, path: /data/a, backup: {${settings}}}]`);

const LIMITS: readonly (readonly [name: string, limit: number, read: (count: number) => unknown])[] = [
  ["bytes of lux9.yaml", KIB * KIB, padded("lux9.yaml")],
  ["bytes of fleet.yaml", KIB * KIB, padded("fleet.yaml")],
  ["hosts of fleet.yaml", 1000, (n) => run("fleet.yaml", `hosts: ${list("{host: a}", n)}`)],
  ["bytes of a policy", 256 * KIB, padded("policies")],
  ["rules of a policy", 2000, (n) => run("policies", `rules: ${list("{deny: write, who: a, path: /a}", n)}`)],
  ["bytes of a recipe", 32 * KIB, padded("recipes")],
  ["sources of a recipe", 1000, (n) => run("recipes", `pipe: wc\nfrom: ${list("a", n)}`)],
  ["stages of a pipeline", 16, (n) => run("pipelines", Array(n).fill("wc").join())],
  ["arguments of a stage", 64, (n) => run("pipelines", `wc${":a".repeat(n)}`)],
  ["levels of WebDAV's XML", 32, (n) => parseXml(Buffer.from(nested(n, "<a>", "</a>")))],
  ["elements of WebDAV's XML", 2000, (n) => parseXml(Buffer.from(`<a>${"<b/>".repeat(n - 1)}</a>`))],
  ["lists of an If header", 256, (n) => run("If headers", "(<a>)".repeat(n))],
  ["levels of the view json", 128, (n) => runModule("json", Buffer.from(nested(n)), [], LIST)],
  ["levels of yaml2json", 127, (n) => runModule("yaml2json", Buffer.from(nested(n)))],
  ["bytes of a tar member's pax headers", KIB * KIB, (n) => readPaxHeaders("x", [500_000, n - 500_000])],
  ["bytes of global pax headers", KIB * KIB, (n) => readPaxHeaders("g", [500_000, n - 500_000])],
  ["files of a release", 50_000, (n) => {
    const manifest = JSON.parse(PARSERS["manifests of releases"].samples[0].toString());
    manifest.files = Array.from({ length: n }, (_, i) => ({ ...manifest.files[0], path: `${i}` }));
    return run("manifests of releases", JSON.stringify(manifest));
  }],
  ["events of a firmware's log", 2000, (n) => {
    const log = Buffer.from(PARSERS["a firmware's event log"].samples[0]);
    return parseFirmwareLog(
      Buffer.concat([log.subarray(0, 32 + log.readUInt32LE(28)), Buffer.alloc(16 * n)]),
    );
  }],
  ["exclusions of a backup", 1000, (n) => backup(`exclude: ${list("a", n)}`)],
  ["characters of an exclusion", 4095, (n) => backup(`exclude: [${"a".repeat(n)}]`)],
  ["included folders of a backup", 256, (n) => backup(`includeIgnored: ${list("a", n)}`)],
  ["characters of a proxy's URL", 4096, (n) => config(`outbound: {proxy: ${"http://a/".padEnd(n, "a")}}`)],
  ["exceptions from a proxy", 256, (n) => config(`outbound: {noProxy: ${list("a", n)}}`)],
  [
    "certificates",
    64,
    (n) => config(`outbound: {certificates: ${list("{endpoint: https://a, file: a}", n)}}`),
  ],
  ["levels of a document", 64, (n) => parseDocument(Buffer.from(`{"a":${nested(n)}}`))],
  [
    "inflated bytes of a document's change",
    32 * KIB * KIB,
    (n) => inflate(deflateRawSync(Buffer.alloc(n), { level: 1 })),
  ],
  ["values of a sync message", 10_000, (n) => parseMessage(encode(Array(n).fill(0)))],
  [
    "bytes of a punch",
    8 * KIB,
    (n) => readParcel(sender(Buffer.concat([Buffer.of(n, n >> 8, 0, 0)], 4 + n), KIB), 8 * KIB),
  ],
];

for (const [name, limit, read] of LIMITS) {
  Deno.test(`the limit of ${limit} ${name} is named in the refusal`, async () => {
    await read(limit);
    await assert.rejects(Promise.try(read, limit + 1), {
      name: "NineError",
      message: new RegExp(`\\b${limit}\\b`),
    });
  });
}

Deno.test("the limits for other machines' messages are exact", async () => {
  for (const over of [0, 1]) {
    assert.equal(!textsOf(Buffer.from(nested(8 + over, "<a>", "</a>"))), over > 0);
    assert.equal(!textsOf(Buffer.from(`<a>${"x".repeat(2 * KIB * KIB - 7 + over)}</a>`)), over > 0);
    const offer = `{"port":1,"addresses":${list('{"host":"::2","port":1}', 12 + over)}}`;
    assert.equal(await Promise.try(run, "offers of a punch", offer).then(() => 0, () => 1), over);
    assert.equal(
      !noteOf({ message: `lux9 {"timeMs":1,"dropped":${list('["_root"]', 20 + over)}}` }),
      over > 0,
    );
    const count = UNREAD_BYTES_MAX + over;
    const data = await resumed(Buffer.concat([frame(0, 0, count), Buffer.alloc(count)]), Infinity);
    assert.equal(data.length < count, over > 0);
  }
});

Deno.test("YAML that would multiply the work is refused in few words", () => {
  const doubling = Array.from({ length: 40 }, (_, i) => `&a${i + 1} [*a${i}, *a${i}]`);
  for (
    const [value, reason] of [
      [`\n${"- ".repeat(10_000)}a\nb: c`, /nested too deeply/],
      [nested(40, "{", "}"), /a key must be a text/],
      [`[&a [], &b ${list("*a", 2000)}, ${list("*b", 2000)}]`, /too many aliases/],
      [`[&a0 [], ${doubling}]`, /too many aliases/],
      ["&a [*a]", /within its own anchor/],
      ["{a: 1, 'a': 2}", /:1:14: Map keys must be unique/],
      ["]".repeat(2000), /Unexpected/],
      [Array.from({ length: 2000 }, (_, i) => `\nk${i}: 1`).join(""), /unknown key/],
    ] as const
  ) {
    assert.throws(
      () => run("recipes", `from: ${value}`),
      (thrown) =>
        thrown instanceof NineError && reason.test(thrown.message) &&
        thrown.message.split("\n").length <= 100,
    );
  }
});

Deno.test("a million unclosed brackets, quotes or blanks are ordinary characters", () => {
  for (const sign of ["[", '\\"', "\t"]) {
    assert.equal(parsePipeline(`grep:${sign.repeat(1e6)}a,wc`).length, 2);
  }
});

Deno.test("views refuse deep nesting without a trap", () => {
  const deep = nested(100_000);
  assert.throws(() => runModule("toml2json", Buffer.from(`a = ${deep}`)), NineError);
  assert.throws(() => runModule("yaml2json", Buffer.from(deep)), NineError);
  assert.throws(() => runModule("json", Buffer.from(deep), [], LIST), NineError);
});

Deno.test("a component's count of options is not followed beyond its section", () => {
  assert.match(findUnboundedBuiltin(hex("0061736d 0d000100 0807 01 010000 ffff7f")) ?? "", /truncated/);
});

Deno.test("an interpreter with more than 128 MiB of memory is not split", () => {
  const withPages = (leb128: string) => splitInterpreter(hex(`0061736d 01000000 0504 0100 ${leb128}`));
  assert.equal(withPages("8010")?.memory.length, 128 * KIB * KIB);
  assert.equal(withPages("8110"), undefined);
});

Deno.test("a string of a document may have millions of escapes", () => {
  assert.equal(`${parseDocument(Buffer.from(`{"a":"${"\\n".repeat(8e6)}"}`)).a}`.length, 8e6);
});
