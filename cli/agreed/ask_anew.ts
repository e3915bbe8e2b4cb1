import type { Answers, Request } from "../../mesh/consensus/agreed/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { Exit, EXITS } from "../base/exit.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { ask } from "./ask.ts";

/** Longer than a node waits for room and then for its voters. */
const ANSWER_MS = 22_000;
/** A renewal has to be tried again in time. */
const RENEWAL_MS = 12_000;

/** The node itself has not answered in time, so it may not have the request. */
export class Unanswered extends NineError {
  constructor(ms: number) {
    super("ETIMEDOUT", `No answer from the node or its voters within ${Math.ceil(ms / 1000)} s`);
  }
}

/** `ask` on a connection of its own, so that a restart of the node fails one request only. */
export async function askAnew<R extends Request>(
  options: ConnectOptions,
  request: R,
  withinMs = Infinity,
): Promise<Answers[R["kind"]]> {
  const ms = Math.ceil(Math.min(withinMs, request.kind === "renew" ? RENEWAL_MS : ANSWER_MS));
  const signal = AbortSignal.timeout(ms);
  const asking = async () => {
    await using tree = await connectToNode(options, signal);
    return await ask(tree, request, signal);
  };
  try {
    // A node that is stopped does not even answer the closing of a connection.
    return await orAborted(asking(), signal);
  } catch (thrown) {
    throw signal.aborted ? new Unanswered(ms) : thrown;
  }
}

/** Whether the node has the request, and only its voters have not answered. */
export function isWaitingForVoters(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.ETIMEDOUT && !(thrown instanceof Unanswered);
}

/** Whether a failure can end by itself, as a lost quorum, a full disk or a restart of the node. */
export function isPassing(thrown: unknown): boolean {
  if (thrown instanceof Exit) return thrown.code === EXITS.unreachable.code;
  const lasting: number[] = [Errno.EACCES, Errno.EPERM, Errno.EINVAL, Errno.EOPNOTSUPP];
  return !lasting.includes(errnoOf(thrown));
}
