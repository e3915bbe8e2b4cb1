import { createHash } from "node:crypto";
import { z } from "zod";
import {
  AcmeError,
  type CertifiedKey,
  newKey,
  orderCertificate,
  renewalMs,
} from "../../../faces/certificates/mod.ts";
import { throughProxy, trustNoAuthority, webClient } from "../../../lib/io/http_client.ts";
import { backOffMs, Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { HttpTls } from "../../../node/config/mod.ts";
import { keep, kept } from "./kept.ts";

type Acme = HttpTls & { by: "acme" };

const certificateSchema = z.object({
  cert: z.string(),
  key: z.string(),
  names: z.array(z.string()),
  renewalMs: z.number(),
});
/** After `failures` orders in a row, no other is placed for `waitMs` from `sinceMs` on. */
const backOffSchema = z.object({
  failures: z.number(),
  sinceMs: z.number(),
  waitMs: z.number(),
  reason: z.string(),
});

type Certificate = z.infer<typeof certificateSchema>;
type BackOff = z.infer<typeof backOffSchema>;

const FIRST_MS = 5000;
/** Let's Encrypt allows five failed validations an hour: these waits are 2, 4, 8, 16 and 32 minutes. */
const INVALID_FIRST_MS = 120_000;
const LAST_MS = 3_600_000;
/** The longest `Retry-After` that is believed. Let's Encrypt's limits last a week. */
const ASKED_MS_MAX = 8 * 86_400_000;
const REASON_LENGTH_MAX = 500;

/**
 * Orders and renews a certificate. The first call gives the kept one, however old. After a failure, calls throw its reason until
 * the next order is due, also after a restart.
 */
export function fromAcme(
  tls: Acme,
  names: readonly string[],
  folder: string,
  now: () => number = Date.now,
): () => Promise<Certificate> {
  const [file, backOffFile] = ["json", "wait"].map((ending) => `${pathOf(tls, names, folder)}.${ending}`);
  let isFirst = true;
  let last: Certificate | undefined;
  let backOff: BackOff | undefined;

  async function wait(failures: number, waitMs: number, reason: string): Promise<void> {
    backOff = { failures, sinceMs: now(), waitMs, reason: reason.slice(0, REASON_LENGTH_MAX) };
    // On a full disk it holds until the node stops.
    await keep(backOffFile, backOff).catch(() => {});
  }

  function waiting({ sinceMs, waitMs, reason }: BackOff): NineError {
    const next = new Date(sinceMs + waitMs).toISOString();
    return new NineError(
      "EAGAIN",
      `No certificate for ${
        names.join(", ")
      } from ${tls.directory}: ${reason}. The next order is at ${next}; ` +
        `to order sooner, remove ${backOffFile} and restart the node`,
    );
  }

  return async () => {
    if (isFirst) {
      isFirst = false;
      [last, backOff] = await Promise.all([read(file, certificateSchema), read(backOffFile, backOffSchema)]);
      if (last) return last;
    }
    if (last && now() < last.renewalMs) return last;
    // A clock that was set back must not stretch the wait.
    if (backOff && now() < backOff.sinceMs) backOff.sinceMs = now();
    if (backOff && now() < backOff.sinceMs + backOff.waitMs) throw waiting(backOff);
    const failures = (backOff?.failures ?? 0) + 1;
    const doubled = (firstMs: number) => backOffMs({ firstMs, lastMs: LAST_MS }, failures);
    // A node that is restarted again and again during its order backs off too.
    await wait(failures, doubled(FIRST_MS), "the last order was interrupted");
    try {
      const made = await order(tls, names, `${folder}/acme/account.json`);
      last = { ...made, names: [...names], renewalMs: renewalMs(made.cert) };
    } catch (thrown) {
      const isInvalid = thrown instanceof AcmeError && errnoOf(thrown) === Errno.EACCES;
      const askedMs = Math.min(thrown instanceof AcmeError && thrown.retryAfterMs || 0, ASKED_MS_MAX);
      const advice =
        `. Port 80 of each name must lead to port ${tls.challenge.port} here; challenge=PORT sets another`;
      const reason = reasonOf((thrown as Error).cause ?? thrown) +
        (isInvalid ? advice : await throughProxy(tls.directory));
      await wait(failures, Math.max(askedMs, doubled(isInvalid ? INVALID_FIRST_MS : FIRST_MS)), reason);
      throw waiting(backOff!);
    }
    // A wrong clock can make a new certificate look old.
    await wait(0, LAST_MS, "the last one was due for renewal at once, so check this machine's clock");
    if (now() < last.renewalMs) await Deno.remove(backOffFile).catch(() => {});
    // If this fails, the next call gives the certificate all the same.
    return await keep(file, last);
  };
}

function pathOf({ directory }: Acme, names: readonly string[], folder: string): string {
  return `${folder}/acme/${createHash("sha256").update(`${directory} ${names}`).digest("hex").slice(0, 16)}`;
}

/** A damaged file is as good as none. */
async function read<T>(file: string, schema: z.ZodType<T>): Promise<T | undefined> {
  return schema.safeParse(await kept(file).catch(() => undefined)).data;
}

async function order(tls: Acme, names: readonly string[], accountFile: string): Promise<CertifiedKey> {
  const accountKey = await kept<string>(accountFile) ?? await keep(accountFile, newKey());
  const answers = new Map<string, string>();
  await using _server = serveChallenges(tls.challenge, answers);
  trustNoAuthority();
  using client = await webClient(new URL(tls.directory).origin);
  return await orderCertificate({ ...tls, accountKey, names, answers, client });
}

function serveChallenges(at: Acme["challenge"], answers: ReadonlyMap<string, string>): AsyncDisposable {
  const done = new AbortController();
  try {
    const { finished } = Deno.serve({ ...at, signal: done.signal, onListen() {} }, ({ url }) => {
      const answer = answers.get(URL.parse(url)?.pathname ?? "");
      return new Response(answer, { status: answer ? 200 : 404 });
    });
    return { [Symbol.asyncDispose]: () => (done.abort(), finished) };
  } catch (thrown) {
    throw new NineError(
      errnoOf(thrown),
      `cannot listen for its challenge on ${at.hostname}:${at.port} (${
        reasonOf(thrown)
      }); challenge=PORT sets another port`,
    );
  }
}
