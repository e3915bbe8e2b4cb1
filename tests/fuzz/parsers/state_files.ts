/** The records and notes that a node keeps on its own disk, as a crash or a failing disk may leave them. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { repeatedConfig } from "../../../cli/init/repeated_config.ts";
import { RefusedTexts } from "../../../lib/saves/mod.ts";
import { PeerChoices } from "../../../mesh/replication/anti_entropy/holding/peer_choices.ts";
import { parseSettings } from "../../../mesh/runtime/local_settings.ts";
import { parseConfig } from "../../../node/config/mod.ts";
import { whyOutgrown } from "../../../node/releases/versions/outgrown.ts";
import { formerExclusions } from "../../../services/folders/backups/former_backup.ts";
import type { BaseIndex } from "../../../services/folders/sync/bases/base_index.ts";
import { noteMassDeletion, recentMassDeletion } from "../../../services/folders/sync/bases/mass_deletion.ts";
import { appendSendNotes, readSendNotes } from "../../../services/folders/sync/bases/send_notes.ts";
import { noteSilentEdit, silentEditsNotice } from "../../../services/folders/sync/bases/silent_edits.ts";
import { noteUndoneEdit, undoneEdits } from "../../../services/folders/sync/bases/undone_edits.ts";
import { Disk } from "../../../services/folders/sync/disk/disk.ts";
import { sendNotesFile } from "../../../services/folders/sync/index_files.ts";
import { RestoredRights } from "../../../services/folders/sync/rights/restored_rights.ts";
import type { VolumeLocation } from "../../../services/folders/sync/types.ts";
import { SERVICE_KEYS } from "../../../services/mod.ts";
import { readBackup } from "../../../services/vaults/backup_file.ts";
import { MismatchNotes } from "../../../state/external/mismatch_notes.ts";
import { damageNoteOf } from "../../../state/guard/damage_note.ts";
import { shortenedOf } from "../../../state/store/mod.ts";
import { unfinishedName, unpackNote } from "../../../state/store/unfinished_copies.ts";
import { KeptVersions } from "../../../state/volume/space/kept_versions.ts";
import { ofFile } from "./hosting.ts";
import { ofText, type Parser } from "./parsers.ts";

const KEY = "ab".repeat(32);
const TIME = "1970-01-01T00:00:00.000Z";
const DECLARED = "export: [{path: /a, to: [b, c]}]\nallow: {b: {cpu: true}}\n" +
  "volumes: [{volume: v, retention: {daily: 9}}]\nservers: {kv: {builtin: kv, at: /kv}}\n";
const OWN = DECLARED.replace("[b, c]", "[b]").replace("9", "90") +
  "folders: [{folder: /f, path: /vol/v, backup: {exclude: [a]}}]\nmounts: [{at: /m, host: /m}]\n";
const LINK = {
  volume: "v",
  id: "i",
  place: { path: "/disk" },
  folder: `lux9-${"0".repeat(32)}`,
  memory: {},
  sources: [{ folder: "/f", path: "/vol/v", backup: { exclude: ["a"] }, isLost: true }],
  storedRecords: { incarnation: "i", records: [1, 2] },
};

export const STATE_FILES: Readonly<Record<string, Parser>> = {
  "state: records of refused texts": ofNamedFile("ann/.1-a", (folder) => {
    Deno.writeTextFileSync(`${folder}/ann/1-a`, "text");
    const texts = new RefusedTexts(folder, { shownAt: "kept", bytesMax: 100 });
    for (const user of ["ann", undefined]) {
      assert.deepEqual(texts.reports(user).map(({ path }) => path), ["kept/1-a"]);
    }
    assert.deepEqual(texts.reports("eve"), []);
    texts.remove({ name: "me", standing: "owner" }, "1-a");
    assert.deepEqual(texts.reports(), []);
  }, '{"user":"ann","file":"/a","isPartial":true,"name":"1-a","reason":"Bad"}'),
  "state: declared.yaml": {
    ...ofText(async (last) => {
      const { text, notes } = await repeated(last, OWN, DECLARED);
      const isValid = await Promise.try(parseConfig, last, "f", SERVICE_KEYS).then(() => true, () => false);
      assert.ok(isValid || notes.some((note) => note.includes("declared.yaml")), "the damage is not named");
      assert.ok(text.includes("/vol/v"));
    }, DECLARED),
    count: 20,
  },
  "state: lux9.yaml under a declaration": {
    ...ofText(async (text) => {
      await repeated(DECLARED, text, DECLARED);
      parseConfig(text, "f", SERVICE_KEYS);
      await repeated(DECLARED, OWN, text);
    }, OWN),
    count: 20,
  },
  "state: lux9.yaml before a rollback": ofNamedFile(
    "lux9.yaml",
    (folder) => whyOutgrown(folder, folder),
    "folders: [{folder: /f, backup: {includeIgnored: [a]}}]\n",
  ),
  "state: former exclusions": ofNamedFile(
    "former-exclusions.json",
    async (folder, text) => assert.ok(await formerExclusions(folder) && JSON.parse(text)),
    '{"exclude":["*.iso"],"excludeCaches":true,"includeIgnored":["a"]}',
  ),
  "state: links to vaults": ofNamedFile("link.json", readBackup, JSON.stringify(LINK)),
  "state: notes of damage": ofNamedFile(
    "damage-found",
    (folder) => assert.ok(damageNoteOf(folder)!.problems >= 1),
    "2 0123abcd\n",
    "0 0123abcd\n",
  ),
  "state: notes of mismatches": ofNamedFile("mismatches-1", (folder) => {
    const notes = new MismatchNotes(folder, 1);
    const later = { path: "later", content: "Ag==", ctime: "3.4" };
    notes.add(later);
    assert.deepEqual(notes.take().at(-1), later);
  }, '\n["a/b","AQ==","1.2"]\n["c","AQ==","1.2"]'),
  "state: kept versions": ofNamedFile("kept_versions.json", (folder) => {
    for (const { seq } of new KeptVersions(folder).list(2)) assert.ok(Number.isSafeInteger(seq));
  }, '[{"ino":2,"version":3,"seq":4,"timeMs":1},{"ino":5,"version":6,"seq":7,"timeMs":1}]'),
  "state: kinds of holders": ofNamedFile(
    "holder-kinds.json",
    (folder) => assert.ok([undefined, "thin", "thin-incomplete"].includes(new PeerChoices(folder).of("a"))),
    '{"a":"thin","b":"needs-whole-copy"}',
  ),
  "state: settings in a mesh": ofText(
    (text) => assert.ok(Object.values(parseSettings(text)?.introduced ?? {}).every(Array.isArray)),
    JSON.stringify({ introduced: { [KEY]: ["tcp!a!1"] }, copies: { s: { name: "v", isThin: true } } }),
  ),
  "state: shortened history": ofText((text) => {
    const note = shortenedOf(text, 1);
    if (note) assert.ok(Number.isSafeInteger(note.versions) && note.names.every(isText));
  }, JSON.stringify({ time: TIME, versions: 2, names: ["a", "b"] })),
  "state: notes of unfinished copies": ofText((text) => {
    const note = unpackNote(
      unfinishedName(text.slice(text.indexOf("/") + 1)),
      new TextEncoder().encode(text),
    );
    if (note) assert.doesNotMatch(note.name, /^\.{0,2}$|[/\0]/);
  }, "3 1.2/..a"),
  "state: a folder's mass deletion": ofIndexNote("massDeletion", (index) => {
    assert.ok(Number.isSafeInteger(recentMassDeletion(index, 2)?.files ?? 0));
    noteMassDeletion(index, 5, 9, 2);
    assert.ok(recentMassDeletion(index, 2)!.files >= 5);
  }, '{"timeMs":1,"files":3,"total":9}'),
  "state: a folder's silent edits": ofIndexNote("silentEdits", (index) => {
    silentEditsNotice(index, 2);
    noteSilentEdit(index, "later", 2);
    assert.match(silentEditsNotice(index, 2)!, /later/);
  }, '{"timeMs":1,"paths":["a","b"]}'),
  "state: a folder's undone edits": ofIndexNote("undoneEdits", (index) => {
    noteUndoneEdit(index, "later", 1, 2);
    assert.ok(undoneEdits(index, 2)!.every(({ path }) => isText(path)));
  }, JSON.stringify([{ path: "a", version: 1, time: TIME }])),
  "state: a folder's notes of sends": ofFile((file, text) => {
    const index = { file, meta: () => "" } as unknown as BaseIndex;
    appendSendNotes(index, []);
    const start = Deno.readTextFileSync(sendNotesFile(file)).slice(0, -"[]".length);
    Deno.writeTextFileSync(sendNotesFile(file), start + text);
    for (const { path, base } of readSendNotes(index)) {
      assert.ok(isText(path) && (!base || isText(base.tree.mtime) && isText(base.folder.mtime)));
    }
  }, '[{"path":"a","base":{"tree":{"mtime":"1.0"},"folder":{"mtime":"1.0"}}},{"path":"b","isRename":true}]'),
  "state: restored rights": ofFile((file, text) => {
    const volumeFolder = dirname(file);
    using db = new DatabaseSync(`${volumeFolder}/restored-rights.sqlite`);
    db.exec("PRAGMA synchronous = OFF; CREATE TABLE rights(path, mtimeSec, json)");
    db.prepare("INSERT INTO rights VALUES('/input', 1, ?)").run(text);
    using disk = new Disk(volumeFolder);
    using stack = new DisposableStack();
    const rights = stack.adopt(new RestoredRights(), (one) => one.close());
    rights.open({ volumeFolder, top: "" } as VolumeLocation);
    rights.apply(disk, "input", "input", { kind: "file", mode: 0o644, mtime: "1.0" });
  }, `[33188,${Deno.uid()},${Deno.gid()},[["user.a","AQ=="]]]`),
};

function isText(value: unknown): boolean {
  return typeof value === "string";
}

function repeated(last: string, own: string, next: string) {
  const read = (path: string) =>
    Promise.resolve({ "generations/declared.yaml": last, "lux9.yaml": own }[path] ?? "");
  return repeatedConfig({ read, write: () => Promise.resolve() }, next).then((result) => {
    assert.doesNotThrow(() => parseConfig(result.text, "f", SERVICE_KEYS));
    return result;
  });
}

/** The input is the file `name` of a new folder. */
function ofNamedFile(
  name: string,
  run: (folder: string, text: string) => unknown,
  ...samples: string[]
): Parser {
  return ofFile((file, text) => {
    const folder = dirname(file);
    Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    Deno.renameSync(file, `${folder}/${name}`);
    return run(folder, text);
  }, ...samples);
}

function ofIndexNote(key: string, run: (index: BaseIndex) => void, sample: string): Parser {
  return ofText((text) => {
    const notes = new Map([[key, text]]);
    run({ meta: notes.get.bind(notes), setMeta: notes.set.bind(notes) } as unknown as BaseIndex);
  }, sample);
}
