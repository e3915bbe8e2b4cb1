/** Why a restore point lacks a file, or its latest version. The most serious come first. */
export const POINT_GAP_KINDS = [
  "unreadable",
  "contents",
  "held",
  "unfinished",
  "skipped",
  "special",
] as const;

/** The files that a restore point is known to lack for one reason. `paths` has the first of them. */
export interface PointGap {
  readonly kind: typeof POINT_GAP_KINDS[number];
  readonly count: number;
  readonly paths: string[];
}

/** Every point repeats its gaps, and the head of a vault holds the latest points. */
const PATH_BYTES_OF_KIND = 1000;

const encoder = new TextEncoder();

/** Returns one gap for each kind, with as many paths as a point has room for. */
export function mergePointGaps(gaps: Iterable<PointGap>): PointGap[] {
  const byKind = Map.groupBy(gaps, ({ kind }) => kind);
  return POINT_GAP_KINDS.filter((kind) => byKind.has(kind)).map((kind) => {
    const all = byKind.get(kind)!;
    const paths: string[] = [];
    let room = PATH_BYTES_OF_KIND;
    for (const path of all.flatMap(({ paths }) => paths).sort()) {
      room -= encoder.encode(JSON.stringify(path)).length + 1;
      if (room < 0) break;
      paths.push(path);
    }
    return { kind, count: all.reduce((sum, { count }) => sum + count, 0), paths };
  });
}

const TEXTS: Record<PointGap["kind"], string> = {
  unreadable: "Missing or outdated, since they could not be read or synced",
  contents: "Without contents, which were overwritten or out of reach before their upload",
  held: "Changes that were waiting for a confirmation",
  unfinished:
    "Possibly missing or outdated, since they were still being written or copied, or their folder was paused or missing",
  skipped: "Left out, such as other mounted file systems and unsynced directories",
  special: "Devices, fifos and sockets, which are not backed up",
};

export function pointGapText({ kind, count, paths }: PointGap): string {
  const names = paths.map((path) => path.slice(1) || "all files");
  if (count > paths.length) names.push(`${count - paths.length} not named`);
  return `${TEXTS[kind]}: ${names.join(", ")}`;
}
