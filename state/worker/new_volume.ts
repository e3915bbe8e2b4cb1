import type { DatabaseSync } from "node:sqlite";
import { S } from "../../9p/qid.ts";
import { type IndexWriter, newNode, ROOT_INO, run } from "../store/mod.ts";
import { ROOT } from "../tree/mod.ts";
import { now } from "../volume/for_worker.ts";
import type { Owned } from "../volume/mod.ts";
import type { DocumentManager } from "../directories/mod.ts";
import { type ClockAndRandom, secretIn } from "../identity/mod.ts";

/** Gives a new volume its id, incarnation and keys. `keyFile` is the home's key file. */
export function nameVolume(
  db: DatabaseSync,
  index: IndexWriter,
  { randomBytes }: ClockAndRandom,
  keyFile: string | undefined,
): void {
  run(db, "BEGIN IMMEDIATE");
  index.setMeta("volume", crypto.randomUUID());
  index.setMeta("incarnation", randomBytes(8));
  index.setMeta("key", randomBytes(32));
  index.setMeta("secret", secretIn(keyFile));
  run(db, "COMMIT");
}

export function addRoot(index: IndexWriter, documents: DocumentManager, { uid, gid }: Owned): void {
  index.begin();
  const time = now();
  const fields = { ino: ROOT_INO, mode: S.IFDIR | 0o755, uid, gid, flags: 0, rdev: 0, target: "" };
  const root = { ...newNode(fields, time, 0), nlink: 1 };
  index.addNode(root, ROOT);
  documents.createRoot(root);
  documents.commit(index.seq, time.sec);
  index.commit(0);
}
