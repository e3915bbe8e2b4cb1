/**
 * What is compared with diod, and by how much Lux9 must be ahead. The cases marked "(limit)" have no target, because diod does
 * less work in them (docs/design/benchmarks.md).
 */
export interface Case {
  readonly name: string;
  readonly what: string;
  /** The part of the tree: a folder of the machine, memory or a volume. diod serves the folder's files for all. */
  readonly tree: "host" | "mem" | "volume";
  /** load9p's operation. `fill`, `cold-ls` and `empty` work on one directory, in this order. */
  readonly op: "stat" | "read" | "write" | "fwrite" | "cat" | Listing | "fill" | "empty";
  readonly depth: number;
  /** Bytes of a read or write. */
  readonly size?: number;
  /** Client and server on one core, where no core has to be woken: what the work itself costs. */
  readonly oneCore?: boolean;
  /** The ratio to diod that must be reached; undefined where only the figure is of interest. */
  readonly target?: number;
}

/** Names only, or with attributes (`lsl`); of files that were just made (`cold-`), or of old ones. */
type Listing = "ls" | "cold-ls" | "lsl" | "cold-lsl";

/** What fits the largest msize that Debian's diod agrees to, and what every subject is asked for. */
export const MSIZE = 65_536;
const BLOCK = MSIZE - 24;
const PAGE = 4096;

export const CASES: readonly Case[] = [
  { name: "host-getattr-1", what: "getattr", tree: "host", op: "stat", depth: 1, target: 1.2 },
  { name: "host-getattr-16", what: "getattr", tree: "host", op: "stat", depth: 16, target: 3 },
  { name: "host-read4k-1", what: "4 KiB read", tree: "host", op: "read", depth: 1, size: PAGE, target: 1.2 },
  { name: "host-read4k-16", what: "4 KiB read", tree: "host", op: "read", depth: 16, size: PAGE, target: 3 },
  {
    name: "host-read64k-1",
    what: "64 KiB read",
    tree: "host",
    op: "read",
    depth: 1,
    size: BLOCK,
    target: 1.2,
  },
  {
    name: "host-read64k-16",
    what: "64 KiB read",
    tree: "host",
    op: "read",
    depth: 16,
    size: BLOCK,
    target: 1.8,
  },
  {
    name: "host-write64k-1",
    what: "64 KiB write",
    tree: "host",
    op: "write",
    depth: 1,
    size: BLOCK,
    target: 1,
  },
  {
    name: "host-write64k-16",
    what: "64 KiB write",
    tree: "host",
    op: "write",
    depth: 16,
    size: BLOCK,
    target: 1,
  },
  {
    name: "host-small-1",
    what: "open, read, close 10,000 files",
    tree: "host",
    op: "cat",
    depth: 1,
    target: 1.2,
  },
  { name: "host-small-16", what: "open, read, close 10,000 files", tree: "host", op: "cat", depth: 16 },
  { name: "host-list-1", what: "list 10,000 names again", tree: "host", op: "ls", depth: 1, target: 1.2 },
  ...newFiles("host", 1.2),
  ...newFiles("volume", 1),
  {
    name: "volume-ls-l-index",
    what: "ls -l of 10,000 files from the index",
    tree: "volume",
    op: "lsl",
    depth: 1,
    target: 1,
  },
  {
    name: "volume-list-1",
    what: "list 10,000 names from the index (limit)",
    tree: "volume",
    op: "ls",
    depth: 1,
  },
  {
    name: "volume-fsync64k-1",
    what: "64 KiB write and fsync",
    tree: "volume",
    op: "fwrite",
    depth: 1,
    size: BLOCK,
    target: 1,
  },
  {
    name: "volume-write64k-1",
    what: "64 KiB write, no fsync (limit)",
    tree: "volume",
    op: "write",
    depth: 1,
    size: BLOCK,
  },
  { name: "one-core-getattr-1", what: "getattr", tree: "host", op: "stat", depth: 1, oneCore: true },
  {
    name: "one-core-read4k-1",
    what: "4 KiB read",
    tree: "host",
    op: "read",
    depth: 1,
    size: PAGE,
    oneCore: true,
  },
  {
    name: "one-core-small-1",
    what: "open, read, close 10,000 files",
    tree: "host",
    op: "cat",
    depth: 1,
    oneCore: true,
  },
  { name: "one-core-mem-getattr-1", what: "getattr", tree: "mem", op: "stat", depth: 1, oneCore: true },
  { name: "mem-getattr-1", what: "getattr", tree: "mem", op: "stat", depth: 1, target: 1.3 },
  { name: "mem-getattr-16", what: "getattr", tree: "mem", op: "stat", depth: 16, target: 5 },
  { name: "mem-getattr-64", what: "getattr", tree: "mem", op: "stat", depth: 64, target: 8 },
  { name: "mem-read64k-1", what: "64 KiB read", tree: "mem", op: "read", depth: 1, size: BLOCK },
  { name: "mem-read64k-16", what: "64 KiB read", tree: "mem", op: "read", depth: 16, size: BLOCK, target: 2 },
];

function newFiles(tree: Case["tree"], target: number): Case[] {
  const all = { name: `${tree}-new-files`, tree, depth: 1, target };
  return [
    { ...all, what: "make 10,000 files", op: "fill" },
    { ...all, what: "list their names, the first time (limit)", op: "cold-ls", target: undefined },
    { ...all, what: "remove them", op: "empty" },
    { ...all, name: `${tree}-ls-l`, what: "ls -l of 10,000 new files", op: "cold-lsl" },
  ];
}
