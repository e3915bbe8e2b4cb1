import { withoutMiddle } from "../../lib/text/without_middle.ts";
import type { Replies } from "./replies.ts";
import type { Request } from "./request.ts";
import type { User } from "./file_server.ts";

const REASON_CHARS_MAX = 1000;

/**
 * Replies with Rlerror. A reason follows the errno: `size[4] Rlerror tag[2] ecode[4]
 * reason[s]`. Only Lux9's own client reads that.
 */
export function replyLerror(
  request: Request,
  errno: number,
  reason: string | undefined,
  out: Replies,
  msize: number,
): void {
  const start = out.length;
  request.reply("Rlerror", { ecode: errno });
  if (reason === undefined) return;
  // A UTF-16 unit takes at most three bytes.
  const room = Math.min(REASON_CHARS_MAX, (msize - (out.length - start) - 2) / 3);
  out.string(withoutMiddle(reason, room));
  out.end(start);
}

/**
 * The text of a hosted server's error that this user may see; undefined for other errors. Such an error has a `message` that is
 * fit for anybody, and an `ownerMessage` that may quote an exception (../client/error_reply.ts).
 */
export function serverReasonFor({ standing, scopes }: User, thrown: unknown): string | undefined {
  const { message, ownerMessage } = (thrown ?? {}) as { message?: string; ownerMessage?: string };
  if (ownerMessage === undefined) return undefined;
  return standing === "owner" && scopes === undefined ? ownerMessage : message;
}
