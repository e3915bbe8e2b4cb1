/** S3 Object Lock. A lock counts from the object's upload, and a pack is uploaded only once, however long it is needed. */
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { NineError } from "../../../os/mod.ts";
import { quoted, textsOf } from "./replies.ts";
import type { S3 } from "./s3.ts";

const RENEWALS_MAX = 8;
const DAY_MS = 86_400_000;
/** Amazon's limit. */
const DAYS_MAX = 36_500;

export interface LockRule {
  readonly mode: "GOVERNANCE" | "COMPLIANCE";
  readonly days: number;
}

/** The lock that the bucket gives each new object, if any. Throws EACCES if the keys may not ask. */
export async function lockRuleOf(s3: S3, signal: AbortSignal): Promise<LockRule | undefined> {
  // Object Lock needs versioning.
  if (!s3.mayKeepVersions) return undefined;
  const reply = await s3.setting("object-lock", {}, signal);
  if ([400, 404, 405, 501].includes(reply.status)) return undefined;
  if (reply.status !== 200) {
    throw new NineError(reply.status === 403 ? "EACCES" : "EIO", quoted(reply, s3.settings));
  }
  const texts = textsOf(reply.bytes);
  const field = (name: string) => texts?.get(`ObjectLockConfiguration/Rule/DefaultRetention/${name}`)?.[0];
  const mode = field("Mode");
  const days = Number(field("Days")) || Number(field("Years")) * 365;
  return (mode === "GOVERNANCE" || mode === "COMPLIANCE") && days >= 1 && days <= DAYS_MAX
    ? { mode, days }
    : undefined;
}

/** Locks each current object of a volume's folder for the rule's whole period from now. */
export async function renewLocks(
  s3: S3,
  folder: string,
  { mode, days }: LockRule,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = Math.floor((s3.nowMs + days * DAY_MS) / 1000) * 1000;
  const xml = `<Retention><Mode>${mode}</Mode>` +
    `<RetainUntilDate>${new Date(untilMs).toISOString()}</RetainUntilDate></Retention>`;
  await mapConcurrently(await s3.list(`${folder}/`, signal), RENEWALS_MAX, async (name) => {
    const key = `${folder}/${name}`;
    const reply = await s3.setting("retention", { key, xml }, signal);
    if (reply.status < 300) return;
    // A lock cannot be shortened, and an update may have replaced or deleted the object since the listing.
    const present = textsOf((await s3.setting("retention", { key }, signal)).bytes)?.get(
      "Retention/RetainUntilDate",
    )?.[0];
    if (Date.parse(present ?? "") >= untilMs || !(await s3.list(key, signal)).includes("")) return;
    throw new NineError("EACCES", quoted(reply, s3.settings));
  });
}
