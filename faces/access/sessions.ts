/** The life of a browser's sign-in: its start, its renewal by use, and its end. */
import { dependentsOf, isLive, lineageOf, type Token, Tokens } from "./tokens.ts";

/** A session ends when it has not been used for this long. */
const IDLE_MS = 7 * 86_400_000;
/** A busy session is written to the disk only this often. */
const RENEWAL_MS = 60_000;
/** Of one name and maker. The session that would expire first is dropped first. */
const SESSIONS_MAX = 16;

/** Trades a token or a ticket for a session, and returns the session's text. With `uid`, only that user's processes may use it. */
export async function startSession(
  from: Token,
  tokens: Tokens,
  browser: string,
  uid?: number,
): Promise<string> {
  const { id, kind, user, scopes, name } = from;
  const { parent, madeBy } = kind === "ticket" ? from : lineageOf(from);
  // Of two requests with one ticket, the second fails here.
  if (kind === "ticket") {
    await (tokens.get(id) ? tokens : new Tokens(tokens.httpFolder, "tickets")).revoke(id);
  }
  const { token, text } = await tokens.create({
    kind: "session",
    user,
    scopes,
    name,
    browser,
    uid,
    parent,
    madeBy,
    expires: tokens.cappedEnd(Date.now() + IDLE_MS, parent),
  });
  await tidy(token, tokens);
  return text;
}

/** Extends a valid session to a week from now, but not beyond the token that it came from. Other kinds stay as they are. */
export function renewSession({ id, kind }: Token, tokens: Tokens, nowMs: number = Date.now()): void {
  const session = kind === "session" && tokens.get(id);
  if (!session || !isLive(session, nowMs)) return;
  const expires = tokens.cappedEnd(nowMs + IDLE_MS, session.parent);
  const gainMs = Date.parse(expires) - Date.parse(session.expires!);
  // The write also records the last use, so it is made for a session that cannot be extended too.
  if (gainMs < RENEWAL_MS && nowMs - tokens.writtenMs(id) < RENEWAL_MS) return;
  try {
    tokens.setExpiry(id, expires);
  } catch {
    // On a full or read-only disk the session keeps its earlier end, and the next request tries again.
  }
}

/** Signs out. While links, invitations or devices of the session work, it stays on record, so that it can still be revoked. */
export async function endSession({ id }: Token, tokens: Tokens): Promise<void> {
  if (!hasLiveDependents(id, tokens.ofAllShelves())) return await tokens.revoke(id);
  // If the disk refuses the write, ending too much is better than staying signed in.
  await tokens.expire(id).catch(() => tokens.revoke(id));
}

export function hasLiveDependents(id: string, all: readonly Token[]): boolean {
  return dependentsOf(id, all).some((one) => isLive(one, Date.now()));
}

async function tidy(newest: Token, tokens: Tokens): Promise<void> {
  const all = tokens.ofAllShelves();
  const others = tokens.list().filter((one) => one.kind !== "token");
  const surplus = others
    .filter(({ parent, madeBy, name }) =>
      parent === newest.parent && madeBy === newest.madeBy && name === newest.name
    )
    .filter((one) => isLive(one, Date.now()))
    .sort((a, b) => Date.parse(a.expires!) - Date.parse(b.expires!))
    .slice(0, -SESSIONS_MAX);
  const ended = others.filter((one) => !isLive(one, Date.now()) && !hasLiveDependents(one.id, all));
  // Tidying must not fail a sign-in. The next one tries again.
  await Promise.allSettled([
    ...surplus.map((one) => endSession(one, tokens)),
    ...ended.map(({ id }) => tokens.revoke(id)),
  ]);
}
