/**
 * 9P2000.L has no append-only, exclusive or temporary files. Between a node and the process of its server, the `mode` of
 * Tlcreate, Tmkdir and Tsetattr carries these flags in its highest byte, as the mode of 9P2000 does.
 */
import { Qt } from "./qid.ts";

/** The bit of Tsetattr's `valid` that sets the flags. */
export const SET_FLAGS = 0x4000_0000;

export function withFlags(mode: number, flags = 0): number {
  return (mode | flags << 24) >>> 0;
}

export function flagsOf(mode: number): number {
  return mode >>> 24 & (Qt.APPEND | Qt.EXCL | Qt.TMP);
}
