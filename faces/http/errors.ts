import { type ErrnoName, errnoName, errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import { escapeJson, escapeLines } from "../../lib/text/escape.ts";
import { ConditionFailed, SaveRefused } from "../client/files/mod.ts";

/** An error whose status does not follow from its errno. */
export class HttpError extends NineError {
  constructor(
    readonly status: number,
    errno: number | ErrnoName,
    message: string,
    readonly headers: Readonly<Record<string, string>> = {},
  ) {
    super(errno, message);
  }
}

const STATUSES: readonly (readonly [number, ...string[]])[] = [
  [400, "EINVAL", "ENAMETOOLONG", "EILSEQ", "ERANGE"],
  [403, "EACCES", "EPERM", "EROFS"],
  [404, "ENOENT", "ENODATA"],
  [409, "EEXIST", "EISDIR", "ENOTDIR", "ENOTEMPTY", "EBUSY", "EXDEV", "ELOOP", "ESTALE"],
  [413, "EFBIG", "E2BIG", "EMSGSIZE"],
  [423, "ETXTBSY"],
  [501, "EOPNOTSUPP", "ENOSYS"],
  [
    503,
    "EAGAIN",
    "ENOBUFS",
    "EMFILE",
    "ENFILE",
    "ECONNRESET",
    "ECONNREFUSED",
    "EHOSTUNREACH",
    "EHOSTDOWN",
    "ENOTCONN",
    "EINTR",
  ],
  [504, "ETIMEDOUT"],
  [507, "ENOSPC", "EDQUOT"],
];

/** The HTTP status for anything thrown. */
export function statusOf(thrown: unknown): number {
  if (thrown instanceof ConditionFailed) return 412;
  if (thrown instanceof SaveRefused) return 422;
  if (thrown instanceof SuppressedError) return statusOf(thrown.suppressed);
  // Hono's own exceptions have a status too.
  if (thrown instanceof Error && "status" in thrown && typeof thrown.status === "number") {
    return thrown.status;
  }
  const code = errnoName(errnoOf(thrown));
  return STATUSES.find((row) => row.includes(code))?.[0] ?? 500;
}

/** Logs an error that cannot be sent to a client. */
export function logFault(thrown: unknown): void {
  const stack = thrown instanceof Error && !(thrown instanceof NineError) && thrown.stack;
  console.error(`lux9: http: ${escapeLines(stack || reasonOf(thrown))}`);
}

/** `{code, message}`. An unforeseen error may name paths of the machine, so its text goes to standard error only. */
export function errorResponse(thrown: unknown): Response {
  if (thrown instanceof SuppressedError) return errorResponse(thrown.suppressed);
  const status = statusOf(thrown);
  const isOurs = thrown instanceof NineError;
  const isHonos = !isOurs && thrown instanceof Error && "status" in thrown;
  const code = isHonos ? "EINVAL" : errnoName(errnoOf(thrown));
  let message = reasonOf(thrown);
  // A reply of 9P carries only the number.
  if (code === "ENOSPC" && !message.includes("lux9 ")) {
    message += "; if a volume's disk is full, lux9 advise says what frees space";
  }
  if (!isOurs && !isHonos && code !== "EINTR") {
    logFault(thrown);
    message = "The request failed: the node's standard error says why";
  }
  return new Response(`${escapeJson({ code, message })}\n`, {
    status,
    headers: { "content-type": "application/json", ...thrown instanceof HttpError ? thrown.headers : {} },
  });
}
