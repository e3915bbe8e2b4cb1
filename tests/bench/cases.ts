/** A 9P operation that the benchmark times on Lux9 and on diod. */
export interface Case {
  readonly what: string;
  /** A folder of the machine, or a volume. diod serves the folder for both. */
  readonly tree: "host" | "volume";
  /** load9p's operation. `fill`, `cold-ls` and `empty` work on one directory, in this order. */
  readonly op: "stat" | "read" | "write" | "fwrite" | "cat" | "ls" | "fill" | "cold-ls" | "empty";
  /** Requests in flight. */
  readonly depth: number;
}

/** What fits the largest msize that Debian's diod agrees to, and what every subject is asked for. */
export const MSIZE = 65_536;
/** Bytes of a read or write. */
export const BLOCK = MSIZE - 24;

export const CASES: readonly Case[] = [
  ...[1, 16].flatMap((depth): Case[] => [
    { what: "getattr", tree: "host", op: "stat", depth },
    { what: "64 KiB read", tree: "host", op: "read", depth },
    { what: "64 KiB write", tree: "host", op: "write", depth },
    { what: "open, read and close a small file", tree: "host", op: "cat", depth },
  ]),
  ...newFiles("host"),
  { what: "list 10,000 unchanged names again", tree: "host", op: "ls", depth: 1 },
  ...newFiles("volume"),
  { what: "64 KiB write", tree: "volume", op: "write", depth: 1 },
  { what: "64 KiB write and fsync", tree: "volume", op: "fwrite", depth: 1 },
];

function newFiles(tree: Case["tree"]): Case[] {
  return [
    { what: "create a file", tree, op: "fill", depth: 1 },
    { what: "list 10,000 new names", tree, op: "cold-ls", depth: 1 },
    { what: "remove a file", tree, op: "empty", depth: 1 },
  ];
}
