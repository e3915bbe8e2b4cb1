/** The parsers of backups and thin copies: compressed chunks, rights, gaps, exclusions, Object Lock and the frames of peers. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { addExclusions } from "../../../lib/backup_exclusions.ts";
import { checkedJson } from "../../../lib/json.ts";
import { ACCESS_ACL, isPrivileged } from "../../../lib/rights/mod.ts";
import { mergePointGaps, pointGapText } from "../../../lib/stages/mod.ts";
import {
  answerSchema,
  parseJson,
  PEER,
  questionSchema,
} from "../../../mesh/replication/anti_entropy/wire/peer_frames.ts";
import { Exclusions } from "../../../services/folders/sync/ignore/exclusions.ts";
import { packEntry, unpackEntry } from "../../../services/vaults/archive/entry.ts";
import { unpackPoints } from "../../../services/vaults/archive/parts.ts";
import { trustIn } from "../../../services/vaults/archive/restored_entry.ts";
import { shownEntry } from "../../../services/vaults/browse/shown_entry.ts";
import { lockRuleOf } from "../../../services/vaults/bucket/object_lock.ts";
import type { S3 } from "../../../services/vaults/bucket/s3.ts";
import { COMMAND } from "../../../services/vaults/control/commands.ts";
import { compressChunk, expandChunk } from "../../../services/vaults/format/compression.ts";
import { HEAD_SCHEMA } from "../../../services/vaults/head/mod.ts";
import { datedName, idInName } from "../../../services/vaults/points/point_names.ts";
import { parseExchangeRequest } from "../../../state/copies/exchange_messages.ts";
import { HEAD } from "./messages.ts";
import { hex, ofBytes, ofText, type Parser } from "./parsers.ts";
import { ENTRY, POINT } from "./restore_points.ts";

const TEXT = Buffer.from(Array.from({ length: 100 }, (_, i) => `line ${i * i}\n`).join(""));
export const ACL = hex(
  "02000000 01000700ffffffff 02000400e8030000 04000500ffffffff 10000500ffffffff 20000000ffffffff",
);
const RIGHTS = {
  mode: 0o104750,
  uid: 1,
  gid: 2,
  recorder: 3,
  isPlain: false,
  mtime: { sec: 1, nsec: 2 },
  xattrs: new Map([[ACCESS_ACL, ACL]]),
};
const HEX_KEY = "ab".repeat(32);
const EXCLUDED = { exclude: ["*.iso", "!/a"], excludeCaches: true, includeIgnored: ["a/b"] };
const ANSWER = {
  number: 1,
  has: `1-${"a".repeat(32)}`,
  contents: "on-demand",
  unsent: { files: 1, bytes: 2 },
  hasAll: false,
  isThin: true,
  lacksFiles: true,
  needsWholeCopy: false,
  hasAllInFolders: true,
};

export const BACKUPS: Readonly<Record<string, Parser>> = {
  "backups: compressed chunks": ofBytes(
    (bytes) => assert.equal((expandChunk(bytes, TEXT.length) ?? TEXT).length, TEXT.length),
    compressChunk(TEXT)!,
  ),
  "backups: chunks to compress": ofBytes((bytes) => {
    const frame = compressChunk(bytes);
    if (frame) assert.ok(bytes.equals(expandChunk(frame, bytes.length)!));
  }, TEXT),
  "backups: entries with rights": ofBytes((bytes) => {
    const entry = unpackEntry(new Uint8Array(bytes));
    assert.deepEqual(unpackEntry(packEntry(entry)), entry);
    assert.ok(!isPrivileged(shownEntry(entry, trustIn({ ...POINT, hasRights: true }, HEAD))));
  }, ...[RIGHTS, "unknown" as const].map((rights) => packEntry({ ...unpackEntry(ENTRY), rights }))),
  "backups: points with gaps": ofText((text) => {
    for (const point of unpackPoints(Buffer.from(text))) {
      assert.equal(idInName(datedName(point)), point.id);
      point.gaps?.forEach(pointGapText);
    }
  }, JSON.stringify([{ ...POINT, hasRights: true, gaps: [{ kind: "contents", count: 2, paths: ["/a"] }] }])),
  "backups: paths of gaps": ofText((text) => {
    const paths = text.split("\n");
    const points = [{ ...POINT, gaps: mergePointGaps([{ kind: "contents", count: paths.length, paths }]) }];
    // A refusal would be a fault here: the vault could not read its own list.
    assert.doesNotThrow(() => assert.deepEqual(unpackPoints(Buffer.from(JSON.stringify(points))), points));
  }, `/a\n/é/b\n/${"c".repeat(995)}`),
  "backups: exclusions": ofText((text) => {
    const { patterns } = new Exclusions({ exclude: [...text.split("\n"), "#last"] });
    patterns!.ignores("a/b/c.iso", false);
    assert.ok(patterns!.ignores("a/#last", false), "a pattern has changed the next one");
  }, "*.iso\n/a/**/[b-d]?/\n!c\\ \n#*#"),
  "backups: rules of Object Lock": ofText(
    async (text) => {
      const setting = () => Promise.resolve({ status: 200, bytes: Buffer.from(text) });
      const rule = await lockRuleOf(
        { mayKeepVersions: true, setting } as unknown as S3,
        new AbortController().signal,
      );
      assert.ok(!rule || rule.days >= 1 && rule.days <= 36_500);
    },
    "<ObjectLockConfiguration><Rule><DefaultRetention>\n<Mode>COMPLIANCE</Mode>\n<Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>",
  ),
  "backups: requests of an exchange": ofText(
    (text) => {
      const request = parseExchangeRequest(Buffer.from(text));
      assert.deepEqual(parseExchangeRequest(Buffer.from(JSON.stringify(request))), request);
    },
    '{"do":"rejoin","isVault":true,"replays":true,"vault":{"confirmed":1,"isRolledBack":false,"yieldsFork":true}}',
  ),
  "backups: exclusions in heads": ofText((text) => {
    const { exclusions = {} } = checkedJson(HEAD_SCHEMA.shape.source.unwrap(), text, "source");
    new Exclusions(addExclusions({}, exclusions)).patterns?.ignores("a/b.iso", false);
  }, JSON.stringify({ key: HEX_KEY, incarnation: HEX_KEY.slice(0, 16), node: "a", exclusions: EXCLUDED })),
  "backups: commands": ofText(
    (text) => checkedJson(COMMAND, text, "command"),
    JSON.stringify({
      do: "add",
      volume: "v",
      vault: { name: "/d", path: "/d" },
      source: { folder: "~/f", path: "/vol/v", backup: EXCLUDED },
    }),
  ),
  "questions and answers of thin copies": ofBytes((payload) => {
    const question = parseJson(questionSchema, { kind: PEER.question, channel: 0, payload });
    assert.equal(parseJson(answerSchema, { kind: PEER.answer, channel: 0, payload }).isThin, question.isThin);
  }, Buffer.from(JSON.stringify(ANSWER))),
};
