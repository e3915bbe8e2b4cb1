import { S, type Timestamp } from "../../9p/mod.ts";
import type { VolumeStore } from "../volume/mod.ts";

const ROOT_INO = 1;
const TIME: Timestamp = { sec: 1_700_000_000, nsec: 5 };

/** Logs the creation of a file in the root, which stays open. Returns its inode number. */
export function createFile(store: VolumeStore, name: string, time = TIME): number {
  const ino = store.nextIno();
  store.append({
    kind: "create",
    by: "me",
    time,
    ino,
    parent: ROOT_INO,
    eid: store.nextEid(),
    name,
    mode: S.IFREG | 0o644,
    uid: "me",
    gid: "us",
    flags: 0,
    rdev: 0,
    target: "",
  });
  return ino;
}
