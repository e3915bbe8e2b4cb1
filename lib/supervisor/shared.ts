/** The Int32Array that a Worker shares with its supervisor: four words, then one bit for each open descriptor. */
export const IS_KILLED = 0;
export const THREAD_ID = 1;
export const HEAP_KIB = 2;
/** Grows with each message that the Worker takes, and with each `killPoint`. */
export const STEPS = 3;
export const DESCRIPTORS = 4;

/** Linux allows 2^20 descriptors by default (fs.nr_open). Pages that are never written take no memory. */
export const SHARED_BYTES = 4 * DESCRIPTORS + 2 ** 20 / 8;

/** Messages from the supervisor, which the Worker's own handler never sees. */
export interface Supervision {
  /** The first message has the shared words. Later ones ask for `HEAP_KIB`, or only for a step. */
  readonly supervision: Int32Array | "measure" | "step";
}
