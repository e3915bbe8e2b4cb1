import type { DatabaseSync } from "node:sqlite";
import { copyKey, unpackSeen } from "../../record/mod.ts";
import { authorOf } from "../../tree/mod.ts";
import { metaOf } from "../queries.ts";
import { parseCopyName } from "./copy_name.ts";
import { believedSec } from "./wrong_clock.ts";
import type { CopyRow, StatementRow } from "./replica_rows.ts";

/** A replica of the volume, as far as this one knows it. */
export interface CopySeen {
  /** The beginning of its key, in hexadecimal digits. */
  readonly key: string;
  /** The name that it last gave itself, if this replica has met it. */
  readonly name?: string;
  /** It fetched contents on demand when `lux9 sync` last met it. */
  readonly isOnDemand?: boolean;
  /** Whether it is this replica. */
  readonly isThis?: boolean;
  /** The time of its last statement or, without one, of its admission. */
  readonly seen: string;
  /** How many of this replica's records its last statement lacked. Undefined without a statement. */
  readonly behind?: number;
  /** It has been silent for so long that it is no longer waited for. */
  readonly isLeftOut?: boolean;
}

const KEY_DIGITS = 16;

/**
 * All admitted replicas, this one first. A key with several incarnations, as after restoring a backup, is
 * listed once for each. Replicas that were silent for `retentionSec` before `nowSec` have `isLeftOut`.
 * Without `retentionSec`, the second argument is the cut-off time instead.
 */
export function copiesSeen(db: DatabaseSync, nowSec: number, retentionSec?: number): CopySeen[] {
  if (retentionSec === undefined) {
    const presentSec = Math.floor(Date.now() / 1000);
    return copiesSeen(db, presentSec, presentSec - nowSec);
  }
  const self = authorOf(metaOf(db, "incarnation") as Uint8Array);
  const own = hex(copyKey(metaOf(db, "secret") as Uint8Array).publicKey);
  const authors = db.prepare("SELECT author, number FROM author").all() as unknown as AuthorRow[];
  const here = authors.map(({ author, number }) => ({ author: authorOf(author), number }));
  const statements = (db.prepare("SELECT author, key, time, heard, numbers FROM statement WHERE slot = 0")
    .all() as unknown as StatementRow[]).filter(({ author }) => authorOf(author) !== self);
  const copies = db.prepare("SELECT key, since, name FROM copy ORDER BY since, key")
    .all() as unknown as CopyRow[];
  let believed: number | undefined;
  const leftOut = (sec: number): Pick<CopySeen, "isLeftOut"> =>
    sec < nowSec - retentionSec && sec < (believed ??= believedSec(db, nowSec)) - retentionSec
      ? { isLeftOut: true }
      : {};
  const isOwn = ({ key }: { readonly key: Uint8Array }) => hex(key) === own;
  return copies.sort((a, b) => Number(isOwn(b)) - Number(isOwn(a))).flatMap(
    ({ key, since, name }): CopySeen[] => {
      const digits = hex(key);
      const about = { key: digits.slice(0, KEY_DIGITS), ...parseCopyName(name) };
      const said = statements.filter((each) => hex(each.key) === digits).map(
        ({ time, heard, numbers }): CopySeen => {
          const has = unpackSeen(numbers);
          const behind = here.reduce(
            (sum, { author, number }) => sum + Math.max(0, number - (has.get(author) ?? 0)),
            0,
          );
          return { ...about, seen: textOf(Math.min(time, heard)), behind, ...leftOut(heard) };
        },
      );
      if (digits === own) {
        return [{ key: about.key, isThis: true, seen: textOf(nowSec), behind: 0 }, ...said];
      }
      return said.length > 0 ? said : [{ ...about, seen: textOf(since), ...leftOut(since) }];
    },
  );
}

interface AuthorRow {
  readonly author: Uint8Array;
  readonly number: number;
}

function textOf(sec: number): string {
  return new Date(Math.floor(sec) * 1000).toISOString();
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
