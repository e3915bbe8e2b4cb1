import { Buffer } from "node:buffer";
import type { DatabaseSync } from "node:sqlite";
import { DATABASE, type DatabaseGuard, fileIdentity, hasIdentity } from "../guard/mod.ts";
import { copyKey, newCopyKey } from "../record/mod.ts";
import { type IndexWriter, Journal, ownAuthor } from "../store/mod.ts";
import { authorOf } from "../tree/mod.ts";
import { secretIn } from "./key_file.ts";
import { holdKeys, isKeyInUse } from "./keys_in_use.ts";
import type { ClockAndRandom } from "./clock_and_random.ts";

export interface NewIncarnationOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly guard: DatabaseGuard;
  readonly surroundings: ClockAndRandom;
  /** The number of the last applied operation. */
  readonly applied: number;
  /** The volume's folder. */
  readonly folder: string;
  /** The home's key file. */
  readonly keyFile: string | undefined;
}

/**
 * Starts a new incarnation if needed, since two stores must never write as the same author. A copied volume
 * gets a new author and a new key at its first start. A volume that lost writes gets a new author and keeps
 * its key: peers may have more of the old author's records than its journal, and a later exchange brings
 * them. The stored `place` identifies the database file, and differs in a copy.
 */
export function startNewIncarnation(options: NewIncarnationOptions): void {
  const { index, guard, surroundings, applied } = options;
  const database = `${options.folder}/${DATABASE}`;
  const place = fileIdentity(database);
  const before = index.meta("place");
  const isCopy = before !== undefined && !hasIdentity(database, String(before));
  const { hasLost } = guard;
  if (before === place && !hasLost) return;
  // The volumes of a copied home may all be opened at once.
  using _ = isCopy ? holdKeys(options.folder) : undefined;
  index.begin();
  index.setMeta("place", place);
  if (isCopy) takeKey(options);
  const original = ownAuthor(index);
  if (isCopy || hasLost) index.setMeta("incarnation", surroundings.randomBytes(8));
  // With this, a synced folder can tell a volume that has moved from an older backup.
  if (isCopy && !hasLost) index.setMeta("copied", `${original} ${applied} ${ownAuthor(index)}`);
  index.commit(applied);
  guard.hasLost = false;
}

/**
 * Replaces a copied key with one that only this replica has. The old key admits the new one in the single
 * record of a temporary author, on which all records signed with the new key depend.
 */
function takeKey({ db, index, surroundings, folder, keyFile }: NewIncarnationOptions): void {
  const before = index.meta("secret") as Uint8Array;
  const ofHome = secretIn(keyFile);
  const isOther = Buffer.compare(ofHome, before) === 0 ||
    isKeyInUse({ folder, volume: index.meta("volume") as string, secret: ofHome });
  const secret = isOther ? newCopyKey() : ofHome;
  const author = authorOf(surroundings.randomBytes(8));
  const journal = new Journal(db, { author, key: copyKey(before) });
  journal.append(index.seq, surroundings.nowSec(), [new Map()], [copyKey(secret).publicKey]);
  index.setMeta("secret", secret);
}
