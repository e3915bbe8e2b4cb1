/** Reads the reply to a notification or a heartbeat. */
import { Buffer } from "node:buffer";
import { unescape } from "node:querystring";
import { escapeText } from "../../lib/text/escape.ts";

const READ_LENGTH_MAX = 16_384;
const QUOTE_LENGTH_MAX = 200;
/** Parts of the usual services' URLs that are no secret, and that their errors need. */
const PUBLIC_WORDS = new Set(["api", "message", "ping", "push", "services", "token", "webhooks"]);

export async function startOfBody(response: Response): Promise<string> {
  let text = "";
  try {
    for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += part;
      if (text.length >= READ_LENGTH_MAX) break;
    }
  } catch {
    // The status counts, also if the body breaks off.
  }
  return text.slice(0, READ_LENGTH_MAX).trim();
}

/** Healthchecks.io answers 200 also to a ping that it drops, and some JSON APIs report each failure with 200. */
export function deniesSuccess(body: string): boolean {
  return /^OK \((not found|rate limited)\)$|^\{\s*"ok"\s*:\s*false\b/.test(body);
}

/** Proxies and web servers explain an error with a page of HTML, whose title says the same. */
function withoutMarkup(body: string): string {
  if (!/^<(!doctype html|html|\?xml[^>]*>\s*<!doctype html)/i.test(body)) return body;
  return /<(?:title|h1)>([^<]*)/i.exec(body)?.[1].trim() ?? "";
}

/** The start of a reply as one line. Servers often repeat the request, so the words of its URL are left out. */
export function quote(body: string, url: string): string {
  const { username, password, pathname, search } = new URL(url);
  const login = Buffer.from(unescape(`${username}:${password}`)).toString("base64");
  const parts = [username, password, pathname, search, login].join(" ");
  const words = `${parts} ${unescape(parts)}`.match(/[\p{L}\p{N}]+/gu) ?? [];
  let text = withoutMarkup(body);
  for (const word of words.filter((word) => !PUBLIC_WORDS.has(word)).sort((a, b) => b.length - a.length)) {
    // A short word also occurs by chance inside others.
    text = text.replaceAll(word.length < 4 ? new RegExp(`\\b${word}\\b`, "g") : word, "…");
  }
  const line = escapeText(text.replace(/\s+/g, " "));
  return line.length > QUOTE_LENGTH_MAX ? `${line.slice(0, QUOTE_LENGTH_MAX).toWellFormed()}…` : line;
}
