/** A server such as kv stores writes at fsync or close. A borrow that began after the writes has to hold these calls back. */
import { DURABLE_XATTR, type MaybePromise, NineError, reasonOf, type RequestContext } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import type { BorrowGate, Use } from "../borrow_gate.ts";
import type { Backing } from "../node.ts";
import { optionalXattr } from "./optional_xattr.ts";

const RETRY_MS = 200;

/** Calls `store` when no borrow is in the way, or at once if the file is no draft. */
export function storeDraft(
  gate: BorrowGate,
  file: Backing,
  handle: object,
  call: RequestContext,
  store: () => MaybePromise<void>,
): MaybePromise<void> {
  const { mount: { server }, inner } = file;
  if (server.qid(inner).version !== 0) return store();
  const use: Use = { kind: "write", file, handle };
  if (!gate.borrows?.wait(use, call)) return gate.begun(use, store());
  // If the server does not answer, the file may be a draft.
  return optionalXattr(server, server.parent(inner), DURABLE_XATTR, call)
    .then((value) => value !== undefined, () => true)
    .then((isDraft) => isDraft ? gate.change(use, call, store) : store());
}

/** The same for a close, which cannot be repeated. If its caller may wait no longer, the file is closed after the borrow. */
export function closeDraft(
  gate: BorrowGate,
  file: Backing,
  handle: object,
  call: RequestContext,
  close: (call: RequestContext) => MaybePromise<void>,
): MaybePromise<void> {
  if (!gate.borrows) return storeDraft(gate, file, handle, call, () => close(call));
  const { mount: { server }, inner } = file;
  let isClosed = false;
  const attempt = async (call: RequestContext) =>
    await storeDraft(gate, file, handle, call, () => (isClosed = true, close(call)));
  async function closeLater(): Promise<void> {
    const later = { user: call.user, dropped: call.dropped, signal: new AbortController().signal };
    server.hold?.(inner);
    // The writer has had its error.
    while (!isClosed) await pause(RETRY_MS).then(() => attempt(later)).catch(() => {});
    server.drop?.(inner);
  }
  return attempt(call).catch((thrown) => {
    if (isClosed) throw thrown;
    closeLater();
    throw new NineError("EBUSY", `${reasonOf(thrown)}: the file is stored when the borrow has ended`);
  });
}
