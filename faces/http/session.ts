import { isLive, type Token, type Tokens } from "../access/mod.ts";
import type { Callers } from "./callers.ts";
import { HttpError } from "./errors.ts";
import { isFromUser } from "./peer_user.ts";
import type { Site } from "./site.ts";

type CookieSite = Pick<Site, "isSecure" | "port" | "base">;

export const SESSION_PATH = "/api/v1/session";
const SESSION_MS = 7 * 86_400_000;
/** Per token. The oldest session is dropped first. */
const SESSIONS_MAX = 16;

/** The token that a request carries: as a bearer token, as a password, or in the cookie. Throws 401 if it has none. */
export function credentialOf({ headers }: Request, site: CookieSite): string {
  const [, scheme, value] = /^(bearer|basic) +(\S+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  if (scheme) return scheme.toLowerCase() === "basic" ? passwordOf(value) : value;
  const cookie = new RegExp(`(?:^|; *)${cookieName(site)}=(\\w+)`).exec(headers.get("cookie") ?? "");
  if (cookie) return cookie[1];
  throw new HttpError(
    401,
    "EACCES",
    'Send "Authorization: Bearer TOKEN", or the token as a password: "lux9 token create" makes one',
  );
}

/** POST trades a token for a cookie, GET says who is signed in, and DELETE signs out. */
export async function answerSession(
  request: Request,
  site: CookieSite,
  peer: Deno.NetAddr,
  callers: Callers,
): Promise<Response> {
  const token = await callers.verify(credentialOf(request, site));
  if (token.uid !== undefined && !await isFromUser(peer, site.port, token.uid)) {
    throw new HttpError(
      401,
      "EACCES",
      'This browser runs as another user: open the link that "lux9 open" printed',
    );
  }
  const { user = callers.owner, scopes } = token;
  const who = { user, isOwner: token.user === undefined && !scopes, scopes };
  switch (request.method) {
    case "GET":
      return Response.json(who);
    case "POST":
      // A session cannot prolong itself.
      if (token.kind === "session") return Response.json(who);
      return Response.json(who, {
        headers: cookie(site, await startSession(token, callers.tokens), SESSION_MS),
      });
    case "DELETE":
      if (token.kind === "session") await callers.tokens.revoke(token.id);
      return new Response(null, { status: 204, headers: cookie(site, "", 0) });
    default:
      throw new HttpError(405, "EINVAL", "Use GET, POST or DELETE", { allow: "GET, POST, DELETE" });
  }
}

async function startSession(
  { id, kind, user, scopes, name, expires }: Token,
  tokens: Tokens,
): Promise<string> {
  // Of two requests with one ticket, the second fails here.
  if (kind === "ticket") await tokens.revoke(id);
  const parent = kind === "ticket" ? undefined : id;
  const endMs = Math.min(Date.now() + SESSION_MS, parent && expires ? Date.parse(expires) : Infinity);
  const { text } = await tokens.create({
    kind: "session",
    user,
    scopes,
    name,
    parent,
    expires: new Date(endMs).toISOString(),
  });
  const others = tokens.list().filter((one) => one.kind !== "token");
  const surplus = others.filter((one) => one.parent === parent).slice(0, -SESSIONS_MAX);
  const ended = others.filter((one) => surplus.includes(one) || !isLive(one, Date.now()));
  // Tidying must not fail a sign-in. The next one tries again.
  await Promise.allSettled(ended.map((one) => tokens.revoke(one.id)));
  return text;
}

/** Cookies ignore ports, so two nodes on one host need two names. A `__Host-` cookie would go to all paths of the host. */
function cookieName({ isSecure, port, base }: CookieSite): string {
  return `${!isSecure ? "" : base ? "__Secure-" : "__Host-"}lux9-${port}`;
}

function cookie(site: CookieSite, text: string, ms: number): Record<string, string> {
  const secure = site.isSecure ? "; Secure" : "";
  return {
    "set-cookie": `${cookieName(site)}=${text}; Path=${site.base}/; Max-Age=${
      ms / 1000
    }; HttpOnly; SameSite=Strict${secure}`,
  };
}

function passwordOf(base64: string): string {
  try {
    return atob(base64).split(":").at(-1)!;
  } catch {
    return "";
  }
}
