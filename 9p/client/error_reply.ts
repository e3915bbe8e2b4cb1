import { Errno, NineError, withoutStack } from "../../os/mod.ts";
import { escapeJson, escapeText } from "../../lib/text/escape.ts";
import { errnoOfPhrase } from "../errno_of_phrase.ts";
import { phraseOf } from "../phrases.ts";
import type { Message } from "../wire/messages.ts";
import { REASON_SEPARATOR } from "../wire/codec.ts";

/** Turns an error reply into an exception. .L and .u carry a number; in 9P2000, and where a .u server left it 0, the phrase has to do. */
export function errorOf(
  reply: Message<"Rerror"> | Message<"Rlerror">,
  reason?: string,
  isFromPeer = false,
): NineError {
  if (reply.kind === "Rlerror") {
    if (reason) return withReason(reply.ecode, reason, isFromPeer);
    // Its phrase for 9P2000 would claim that the file is missing.
    const text = reply.ecode === Errno.ESTALE ? "Stale file handle" : phraseOf(reply.ecode);
    return withoutStack(reply.ecode, text);
  }
  const errno = reply.errno !== 0 ? reply.errno : errnoOfPhrase(reply.ename);
  return new NineError(errno, printable(reply.ename));
}

/** Another node sends only the reasons of its hosted servers, and never the owner's part. */
function withReason(errno: number, reason: string, isFromPeer: boolean): NineError {
  const [text, forOwner] = reason.slice(0, 1000).split(REASON_SEPARATOR, 2).map((part) => escapeText(part));
  const error = withoutStack(errno, text || phraseOf(errno));
  if (forOwner === undefined && !isFromPeer) return error;
  return Object.assign(error, { ownerMessage: forOwner || error.message });
}

/** A server's text, fit for a terminal and a log. */
function printable(text: string): string {
  const quoted = escapeJson(text.slice(0, 200));
  return quoted.slice(1, -1);
}
