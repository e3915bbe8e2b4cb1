import { ApiError, BrokenAnswer, fileUrl, requestNode } from "./api.ts";

/** Throws the error again, and for a broken answer with its cause. Its status was already sent, so only the node's log of errors has the reason. */
export async function explainBreak(thrown: unknown): Promise<never> {
  if (!(thrown instanceof BrokenAnswer)) throw thrown;
  const { url, headers } = thrown;
  const sentMs = Date.parse(headers.get("Date") ?? "");
  let reason = thrown.message;
  // A token with scopes may not read the log.
  const log = await requestNode(fileUrl("/log/errors")).then((answer) => answer.text()).catch(() => "");
  for (const line of log.split("\n").filter(Boolean)) {
    const error: { time: string; path?: string; code: string; reason: string } = JSON.parse(line);
    // The header has whole seconds, and may have been made a moment after the error.
    const isRecent = !(Date.parse(error.time) < sentMs - 1000);
    if (error.code === "EIO" && isRecent && error.path && fileUrl(error.path) === url) reason = error.reason;
  }
  throw new ApiError(500, reason);
}
