import { parseDurationIn } from "../../lib/amounts.ts";
import { isBorrowKey } from "../../9p/client_only.ts";
import { NineError } from "../../9p/mod.ts";
import type { BorrowRequest } from "../../namespace/mod.ts";

export const BORROW_USAGE =
  "shared|exclusive PATH [key=KEY] [wait=SECONDS] [ttl=SECONDS] [for=SECONDS] [others=SECONDS] [note=TEXT]";

const YEAR = 366 * 86_400;
/** The default and the range of each time, in seconds. */
const TIMES = {
  wait: [Infinity, 0, YEAR],
  ttl: [30, 0.1, 86_400],
  for: [Infinity, 0.1, YEAR],
  others: [30, 0, 3600],
} as const;
const NOTE_LENGTH_MAX = 200;

/** Parses the words after `shared` or `exclusive`. Throws EINVAL. */
export function parseBorrow(
  kind: BorrowRequest["kind"],
  [path = "", ...words]: readonly string[],
): BorrowRequest {
  const given = new Map<string, string>();
  for (const word of words) {
    const [, name, value] = /^(key|note|wait|ttl|for|others)=(.*)$/s.exec(word) ?? [];
    if (name === undefined) throw invalid(word, `write ${BORROW_USAGE}`);
    given.set(name, value);
  }
  const key = given.get("key") ?? crypto.randomUUID();
  const note = given.get("note") ?? "";
  if (!path.startsWith("/")) throw invalid(path, "write an absolute path");
  if (!isBorrowKey(key)) throw invalid(key, "a key has 16 to 64 letters, digits, - and _");
  if (note.length > NOTE_LENGTH_MAX || /\p{Cc}/u.test(note)) {
    throw invalid(note, `a note has up to ${NOTE_LENGTH_MAX} printable characters`);
  }

  function ms(name: keyof typeof TIMES): number {
    const text = given.get(name);
    const [usual, min, max] = TIMES[name];
    if (text === undefined) return usual * 1000;
    const seconds = parseDurationIn("s", text);
    if (seconds >= min && seconds <= max) return seconds * 1000;
    throw invalid(`${name}=${text}`, `write ${min} to ${max} seconds`);
  }

  return {
    kind,
    path,
    key,
    note,
    waitMs: ms("wait"),
    ttlMs: ms("ttl"),
    lastsMsMax: ms("for"),
    othersWaitMs: ms("others"),
  };
}

function invalid(text: string, advice: string): NineError {
  return new NineError("EINVAL", `${JSON.stringify(text)}: ${advice}`);
}
