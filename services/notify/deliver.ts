/** The two ways out. Their errors go to logs, so they quote neither a URL nor a command: both may hold secrets. */
import { onAbort } from "../../lib/async/or_aborted.ts";
import { within } from "../../lib/async/pause.ts";
import { certificateAdvice } from "../../lib/io/certificate_advice.ts";
import { throughProxy, trustNoAuthority, webFetch } from "../../lib/io/http_client.ts";
import { retryAfterMsOf } from "../../lib/io/retry_after.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Message } from "./message.ts";
import { postOf, urlOf } from "./formats.ts";
import { deniesSuccess, quote, startOfBody } from "./replies.ts";
import type { Format } from "./settings.ts";

const TIMEOUT_SEC = 30;
const OUTPUT_LENGTH_MAX = 500;
/** A command may leave a child behind that keeps its standard error open. */
const OUTPUT_MS = 500;
/** The errors of `fetch` quote the URL, so only these phrases are passed on. */
const CAUSES =
  /connection (refused|reset|closed)|network is unreachable|no route to host|dns error|invalid peer certificate|timed out|unsuccessful tunnel/i;

/** These say nothing about the message. */
const BUSY_STATUSES = [408, 429, 502, 503, 504];
/** A proxy's mistake must not silence a node for longer. */
const RETRY_AFTER_MS_MAX = 3_600_000;
const MALFORMED_STATUSES = [400, 415, 422];

/**
 * Posts a message, or without one sends a heartbeat by GET. Returns the start of the reply.
 * Deno sends a user and password in the URL as Basic authentication.
 */
export async function request(
  url: string,
  post: { message: Message; format: Format } | undefined,
  stop: AbortSignal,
): Promise<string> {
  const timeout = AbortSignal.timeout(TIMEOUT_SEC * 1000);
  trustNoAuthority();
  const response = await webFetch(post ? urlOf(post.format, url) : url, {
    ...post && postOf(post.format, post.message),
    // Following a redirect would turn the POST into a GET, and a page for signing in would pass for success.
    redirect: "manual",
    signal: AbortSignal.any([stop, timeout]),
  }).catch(async (thrown) => {
    const route = await throughProxy(url);
    if (timeout.aborted) {
      throw new NineError("ETIMEDOUT", `The server did not answer${route} within ${TIMEOUT_SEC} s`);
    }
    if (thrown instanceof NineError) throw thrown;
    const reason = reasonOf(thrown.cause ?? thrown);
    const [cause] = CAUSES.exec(reason) ?? [];
    const advice = certificateAdvice(reason);
    throw new NineError(
      "EHOSTUNREACH",
      `The server cannot be reached${route}${cause ? `: ${cause.toLowerCase()}` : ""}${
        advice ? `. ${advice}` : ""
      }`,
    );
  });
  const { ok, status } = response;
  const body = await startOfBody(response);
  const reply = quote(body, url);
  if (ok && !deniesSuccess(body)) return reply;
  const route = await throughProxy(url);
  const answered = route
    ? `The request${route} was answered with status ${status}`
    : `The server answered with status ${status}`;
  const said = `${answered}${reply && `: "${reply}"`}`;
  if (ok) throw new Refusal(`${said}. It has not accepted the request: check the URL`);
  if (status < 400) throw new NineError("EIO", `${answered}: write the URL that it redirects to`);
  if (BUSY_STATUSES.includes(status)) {
    throw new Busy(said, Math.min(retryAfterMsOf(response.headers) ?? 0, RETRY_AFTER_MS_MAX));
  }
  const mayWantJson = post?.format === "text" && MALFORMED_STATUSES.includes(status);
  throw new Refusal(
    mayWantJson ? `${said}. If it takes no plain text, set notify.format to gotify, slack or discord` : said,
  );
}

/** The server cannot take a request now, and wants none for `retryAfterMs`. */
export class Busy extends NineError {
  constructor(message: string, readonly retryAfterMs: number) {
    super("EIO", message);
  }
}

/** A failure that the message itself may have caused. `output` is the end of a command's standard error, which only the owner's test shows. */
export class Refusal extends NineError {
  constructor(message: string, readonly output: string = "") {
    super("EIO", message);
  }
}

/** The message is in variables and on the standard input, and never part of the line that the shell reads. */
export async function runCommand(
  line: string,
  message: Message,
  cwd: string,
  stop: AbortSignal,
): Promise<void> {
  stop.throwIfAborted();
  const child = new Deno.Command("/bin/sh", {
    args: ["-c", line],
    cwd,
    env: { LUX9_EVENT: message.event, LUX9_TITLE: message.title, LUX9_MESSAGE: message.body },
    stdin: "piped",
    stdout: "null",
    stderr: "piped",
    // In a process group of its own, so that a command that hangs ends with all its children.
    detached: true,
  }).spawn();
  const timeout = AbortSignal.timeout(TIMEOUT_SEC * 1000);
  using _listener = onAbort(AbortSignal.any([stop, timeout]), () => {
    try {
      Deno.kill(-child.pid, "SIGKILL");
    } catch { /* All have ended. */ }
  });
  let output = "";
  const sink = new WritableStream<string>({
    write: (text) => void (output = (output + text).slice(-OUTPUT_LENGTH_MAX)),
  });
  const ended = new AbortController();
  // A command need not read its input, so a broken pipe is no failure.
  const pipes = Promise.allSettled([
    new Blob([message.body]).stream().pipeTo(child.stdin),
    child.stderr.pipeThrough(new TextDecoderStream()).pipeTo(sink, { signal: ended.signal }),
  ]);
  const { code } = await child.status;
  await within(OUTPUT_MS, pipes);
  ended.abort();
  if (code === 0) return;
  const how = timeout.aborted ? `did not end within ${TIMEOUT_SEC} s` : `ended with exit code ${code}`;
  throw new Refusal(`The command ${how}`, output.trim());
}
