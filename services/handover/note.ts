/** The note that the holder of a lock leaves for the next one. It names no file, since every member can read it. */
import { z } from "zod";

/** With these bounds, a note fits into a file of `/agreed`. The oldest entries give way. */
const CHANGES_MAX = 100;
const SPANS_MAX = 8;
const UNSENT_MAX = 32;
const CAUGHT_UP_MAX = 128;
export const FILES_MAX = 1000;
const BYTES_MAX = 64 * 1024 - 1;

export const FILE_ID_LENGTH = 8;
/** With the sign, the quotes and the comma. */
const FILE_BYTES = FILE_ID_LENGTH + 4;

const ID = z.string().max(64);
const COUNT = z.int().min(0);

/** Records that one author wrote to a shared volume under the lock. */
const CHANGE = z.object({
  share: ID,
  node: ID,
  author: z.string().regex(/^[-\w]{11}$/),
  /** Each is the number before its first record, and that of its last. They are equal if the first is not known. */
  spans: z.array(z.tuple([COUNT, COUNT])).min(1).max(SPANS_MAX),
});

/** Changes that had not reached a node's own replica when it released the lock. `sinceMs` is by that node's clock. */
const UNSENT = z.object({ share: ID, node: ID, sinceMs: COUNT });

/** The id of a file, after `+` if a command has written it, `-` if one has removed it, and `=` if both happened in that order. */
const HANDED_FILE = z.string().regex(/^[-+=]/).length(FILE_ID_LENGTH + 1);

export const NOTE = z.object({
  /** The fence of its writer. A higher one has left no note. */
  fence: COUNT,
  changes: z.array(CHANGE).max(CHANGES_MAX),
  unsent: z.array(UNSENT).max(UNSENT_MAX),
  /** Set since a holder left no note: the nodes that have waited for their connected replicas after that. */
  caughtUp: z.array(ID).max(CAUGHT_UP_MAX).optional(),
  /** The latest comes last. A holder of release 0.7.0 drops the list. */
  files: z.array(HANDED_FILE).max(FILES_MAX).optional(),
});

export type Note = z.infer<typeof NOTE>;
export type Change = z.infer<typeof CHANGE>;
export type HandedFile = z.infer<typeof HANDED_FILE>;
export type Unsent = z.infer<typeof UNSENT>;

/** What one holder adds to a note. */
export interface Additions {
  readonly fence: number;
  readonly changes: readonly Change[];
  readonly files: readonly HandedFile[];
  readonly unsent: readonly Unsent[];
  /** The entries of the old note whose changes are among `changes` now. */
  readonly sent: readonly Unsent[];
  /** This node, if it has waited for its connected replicas. */
  readonly caughtUp: string | undefined;
}

/** The note as a new holder finds it. `endedFenceMax` bounds the fence of the holder before it. */
export function noteFound(stored: Note | undefined, endedFenceMax: number): Note {
  const note = stored ?? { fence: 0, changes: [], unsent: [] };
  return endedFenceMax > note.fence ? { ...note, caughtUp: [] } : note;
}

/**
 * The note for the next holder. It keeps the changes of earlier holders, which this one may not even have:
 *
 *     A writes the records 4 and 5, and notes them.
 *     B has no replica, and passes A's entry on.
 *     C waits for A's record 5.
 */
export function nextNote(old: Note, own: Additions, isShared: (share: string) => boolean): Note {
  let changes = old.changes;
  for (const change of own.changes) {
    const earlier = changes.find(({ share, author }) => share === change.share && author === change.author);
    const spans = joined([...earlier?.spans ?? [], ...change.spans]);
    changes = [...changes.filter((one) => one !== earlier), { ...change, spans }];
  }
  const replaced = [...own.sent, ...own.unsent];
  const unsent = old.unsent.filter(({ share, node }) =>
    !replaced.some((one) => one.share === share && one.node === node)
  );
  const caughtUp = old.caughtUp && [...old.caughtUp, ...own.caughtUp === undefined ? [] : [own.caughtUp]];
  const note = {
    fence: own.fence,
    changes: changes.filter(({ share }) => isShared(share)).slice(-CHANGES_MAX),
    unsent: [...unsent, ...own.unsent].filter(({ share }) => isShared(share)).slice(-UNSENT_MAX),
    caughtUp: caughtUp?.slice(-CAUGHT_UP_MAX),
    files: [],
  };
  const files = nextFiles(old.files ?? [], own.files);
  const room = Math.min(FILES_MAX, Math.floor((BYTES_MAX - JSON.stringify(note).length) / FILE_BYTES));
  return { ...note, files: files.slice(Math.max(0, files.length - room)) };
}

function nextFiles(old: readonly HandedFile[], own: readonly HandedFile[]): HandedFile[] {
  const signs = new Map(old.map((file) => [file.slice(1), file[0]]));
  for (const file of own) {
    const id = file.slice(1);
    const isCleared = file[0] === "-" && signs.get(id) === "+";
    signs.delete(id);
    signs.set(id, isCleared ? "=" : file[0]);
  }
  return Array.from(signs, ([id, sign]) => sign + id);
}

/** The number of the change's last record. */
export function lastRecordOf({ spans }: Change): number {
  return Math.max(...spans.map(([, to]) => to));
}

/** Joins the spans that touch, and the oldest ones if there are too many. */
function joined(spans: Change["spans"]): Change["spans"] {
  const result: Change["spans"] = [];
  for (const [from, to] of spans) {
    const last = result.at(-1);
    if (last && last[0] < last[1] && from <= last[1]) last[1] = Math.max(last[1], to);
    else result.push([from, to]);
  }
  while (result.length > SPANS_MAX) result.splice(0, 2, [result[0][0], result[1][1]]);
  return result;
}
