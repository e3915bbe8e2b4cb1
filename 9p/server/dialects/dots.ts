import { S, type U64 } from "../../qid.ts";
import type { Fid } from "../fid.ts";
import type { Entry, FileServer } from "../file_server.ts";

/**
 * Cookies behind `.` and `..`. File servers number their entries themselves, from small numbers on or, as ext4, with hashes
 * of 63 bits: these two are unlikely for either.
 */
const AFTER_DOT = 0x1e_2e00_7c3a_9d41;
const AFTER_DOT_DOT = AFTER_DOT + 1;

/** The entries `.` and `..` that come after `cookie`, and where the server's own listing goes on behind them. */
export function dotsAfter(cookie: U64, fid: Fid, server: FileServer): { dots: Entry[]; next: U64 } {
  if (cookie !== 0 && cookie !== AFTER_DOT && cookie !== AFTER_DOT_DOT) return { dots: [], next: cookie };
  const above = fid.node === fid.root ? fid.node : server.parent(fid.node);
  const dots = [
    { name: ".", qid: server.qid(fid.node), cookie: AFTER_DOT, mode: S.IFDIR },
    { name: "..", qid: server.qid(above), cookie: AFTER_DOT_DOT, mode: S.IFDIR },
  ];
  return { dots: dots.slice(cookie === 0 ? 0 : cookie === AFTER_DOT ? 1 : 2), next: 0 };
}
