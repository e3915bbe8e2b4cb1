import { KEPT_NAME_CHARS, type Ledger, sizeOf } from "../ledger/mod.ts";

/** The most conflicts that are reported. This node's own come first. */
const CONFLICTS_MAX = 100;
const MARK = /\.conflict-[^/]+-[0-9a-f]{8}$/;

/** A write to `/agreed` that was moved aside, because another node had changed the file first. */
export interface AgreedConflict {
  readonly path: string;
  /** The file that it lost against. */
  readonly of: string;
  /** The nodes that wrote this text and the winner. */
  readonly node: string;
  readonly ofNode: string | undefined;
  /** This node wrote it. */
  readonly isOwn: boolean;
  readonly sec: number;
  readonly size: number;
}

export function isConflictPath(path: string): boolean {
  return MARK.test(path);
}

/** Describes the conflict files at `paths`. `member` is this node's key. */
export function conflictsIn(ledger: Ledger, paths: Iterable<string>, member: string): AgreedConflict[] {
  const files = [...paths].sort().map((path) => ({ path, file: ledger.get("files", path)! }));
  files.sort((a, b) => Number(b.file.by === member) - Number(a.file.by === member));
  return files.slice(0, CONFLICTS_MAX).map(({ path, file }) => {
    const of = winnerOf(ledger, path);
    const winner = ledger.get("files", of);
    return {
      path: `/agreed/${path}`,
      of: `/agreed/${of}`,
      node: ledger.nameOf(file.by),
      ofNode: winner && ledger.nameOf(winner.by),
      isOwn: file.by === member,
      sec: Math.floor(file.time / 1000),
      size: sizeOf(file),
    };
  });
}

/** A conflict file has only the start of a long name. That is completed if just one file begins with it. */
function winnerOf(ledger: Ledger, path: string): string {
  const start = path.slice(0, path.lastIndexOf(".conflict-"));
  if ([...start.slice(start.lastIndexOf("/") + 1)].length < KEPT_NAME_CHARS) return start;
  const fitting = ledger.all("files").filter(([other]) =>
    other.startsWith(start) && !other.includes("/", start.length) && !isConflictPath(other)
  );
  return fitting.length === 1 ? fitting[0][0] : start;
}
