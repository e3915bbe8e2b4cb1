import * as Automerge from "@automerge/automerge";
import { randomHex, sha256 } from "../merge/mod.ts";

/** A name with the right hash, which sorts before those of real chunks. */
export function chunkName(bytes: Uint8Array): string {
  return `1000000000000-${sha256(bytes).toHex().slice(0, 32)}-${randomHex(4)}`;
}

/** A well-formed change that edits an object which does not exist. */
export function malformedChange(deps: string[]): Uint8Array {
  const actor = randomHex(16);
  const ops = [{
    action: "set",
    obj: `77@${actor}`,
    elemId: `78@${actor}`,
    insert: true,
    value: 1,
    datatype: "int",
    pred: [],
  }];
  return Automerge.encodeChange({ actor, seq: 1, startOp: 9000, time: 0, message: null, deps, ops } as never);
}
