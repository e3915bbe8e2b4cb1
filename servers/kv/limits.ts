const MIB = 1024 * 1024;

/** The server's options, and their defaults. */
export const LIMITS = {
  keys: 100_000,
  /** Of all present values. */
  bytes: 256 * MIB,
  /** The commits that the log shows and a rollback can undo. */
  historyCommits: 1000,
  historyBytes: 256 * MIB,
  /** A transaction that touches no new key and changes none for so long is aborted. */
  idleSec: 600,
};
export type Limits = typeof LIMITS;

export const VALUE_BYTES_MAX = MIB;
export const TRANSACTIONS_MAX = 256;
export const USER_TRANSACTIONS_MAX = 64;
/** Keys that one transaction reads or changes. */
export const TRANSACTION_KEYS_MAX = 10_000;
export const TRANSACTION_BYTES_MAX = 16 * MIB;
/** Each open file has its contents in memory. */
export const OPENS_MAX = 1024;
export const OPEN_BYTES_MAX = 64 * MIB;
