import { bits32, qid, seconds, u32, u64 } from "./field.ts";

/** The fields of Rgetattr, which the replies of the lease extension carry too. */
export const ATTRIBUTES = {
  valid: u64,
  qid,
  mode: bits32,
  uid: u32,
  gid: u32,
  nlink: u64,
  rdev: u64,
  size: u64,
  blksize: u64,
  blocks: u64,
  atimeSec: seconds,
  atimeNsec: u64,
  mtimeSec: seconds,
  mtimeNsec: u64,
  ctimeSec: seconds,
  ctimeNsec: u64,
  btimeSec: seconds,
  btimeNsec: u64,
  gen: u64,
  dataVersion: u64,
} as const;
