import type { Request } from "./request.ts";

const REASON_CHARS_MAX = 1000;

/**
 * Replies with Rlerror. Where the listener explains errors, the reason follows the errno: `size[4] Rlerror tag[2] ecode[4]
 * reason[s]`. Only Lux9's own client reads that.
 */
export function replyLerror(request: Request, errno: number, thrown: unknown): void {
  const { listener, outlet, msize } = request.session;
  const reason = request.dropped ? undefined : listener.explain?.(thrown);
  const { out } = outlet;
  const start = out.length;
  request.reply("Rlerror", { ecode: errno });
  if (reason === undefined) return;
  // A UTF-16 unit takes at most three bytes.
  out.string(reason.slice(0, Math.min(REASON_CHARS_MAX, (msize - (out.length - start) - 2) / 3)));
  out.end(start);
}
