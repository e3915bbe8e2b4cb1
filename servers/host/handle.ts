import type { Cursor } from "./operations/listing.ts";
import type { WaitQueue } from "./stream.ts";
import type { Window } from "./windows.ts";

/** An open file: one descriptor of the system. */
export class Handle {
  /** Whether the first write must take setuid and setgid bits away, the writer being neither the owner nor the node. */
  clearSetid = false;
  /** A regular file only: its mapped windows by number, and the count of `lend` calls. */
  windows: Map<number, Window> | undefined;
  lends = 0;
  /** A directory only: where its listing is. */
  cursor: Cursor | undefined;
  /** A directory only: whether entries were read from the descriptor. */
  wasListed = false;
  /** A directory only: names that 9P cannot write, of those that were read since the listing began. */
  unnamed: readonly string[] = [];

  /** A stream only: the reads that wait for something to come, and the writes that wait for room. */
  reads: WaitQueue | undefined;
  writes: WaitQueue | undefined;

  constructor(
    /** -1 once closed. */
    public fd: number,
    /** `O` flags that it was opened with. */
    readonly flags: number,
    readonly kind: "regular" | "directory" | "stream",
    /** A stream only: whether it has no offsets, as fifos and terminals have none. */
    public seekable: boolean,
  ) {}
}
