/**
 * A 9P client for 9P2000, 9P2000.u and 9P2000.L. `Client` is one session with its messages; `Tree` and `RemoteFile` hide
 * which dialect it speaks; `copyTree` copies in, out and between trees.
 *
 * @module
 */
export { gidOf, type RemoteAttr } from "./attr.ts";
export { Client, type ClientOptions, MSIZE_DEFAULT } from "./client.ts";
export type { NewFile, Opened, Page, RemoteEntry } from "./dialects/verbs.ts";
export { RemoteFile } from "./remote_file.ts";
export { dial } from "../net.ts";
export { readPage } from "./listing.ts";
export { ConnectionLost, FAREWELL, isLost, RECALLED } from "./connection_lost.ts";
export { namesOf, pathOf, splitPath } from "./path.ts";
export { type QueueMessage, QueueReader } from "./queue_reader.ts";
export { pieces, readInto, type ReadOptions } from "./reading.ts";
export { move, moveToFreeName, rename } from "./rename.ts";
export { attemptFailed, type Away, connectionLost, remainingWaitMs, SUCCESSOR_MS } from "./reconnect/away.ts";
export { reopening, type WasOpen, withLock } from "./reconnect/reopen.ts";
export { decide, type Found, namesToLookAt, type Unanswered } from "./reconnect/unanswered.ts";
export { untilAnswered } from "./reconnect/until_answered.ts";
export type { ReplyOf } from "./requests.ts";
export { type AttachOptions, Tree } from "./tree.ts";
export { type Source, writeAll, writeFrom } from "./writing.ts";
export { type CopyOptions, type CopyResult, copyTree } from "./copy/copy.ts";
export { type CopyLocation, isLinkTo, isSameLocation } from "./copy/same.ts";
export { type MoveOptions, moveTree } from "./copy/move.ts";
export { localSide } from "./copy/local_side.ts";
export { remoteSide } from "./copy/remote_side.ts";
export { serverSide } from "./copy/server_side.ts";
export type { CopyAttr, CopySide } from "./copy/side.ts";
