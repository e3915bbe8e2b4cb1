import {
  endSession,
  renewSession,
  type SetupRights,
  startSession,
  type Token,
  Tokens,
} from "../access/mod.ts";
import { readBody } from "./body.ts";
import { browserName } from "./browser_name.ts";
import type { Callers } from "./callers.ts";
import { HttpError } from "./errors.ts";
import { peerUser } from "./peer_user.ts";
import type { Site } from "./site.ts";

type CookieSite = Pick<Site, "isSecure" | "isBehindProxy" | "port" | "base">;

export const SESSION_PATH = "/api/v1/session";
/** The longest that browsers allow. The node decides when a session ends. */
const COOKIE_MS = 400 * 86_400_000;
const BODY_BYTES_MAX = 4096;

/** Whether a request has a password that is no token. Proxies pass their own on. */
export function hasProxyPassword(headers: Headers): boolean {
  const [, value] = /^basic +(\S+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  return value !== undefined && !passwordOf(value).startsWith("lux9_");
}

/** The token that a request carries: as a bearer token, as a password, or in the cookie. Throws 401 if it has none. */
export function credentialOf({ headers }: Request, site: CookieSite): string {
  const [, scheme, value] = /^(bearer|basic) +(\S+)$/i.exec(headers.get("authorization") ?? "") ?? [];
  if (scheme && !hasProxyPassword(headers)) {
    return scheme.toLowerCase() === "basic" ? passwordOf(value) : value;
  }
  const cookie = sessionCookieOf(headers, site);
  if (cookie) return cookie;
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
  setupRights: SetupRights,
): Promise<Response> {
  const fromPage = await tokenInBody(request);
  const text = fromPage ?? credentialOf(request, site);
  const tickets = new Tokens(callers.tokens.httpFolder, "tickets");
  const shelf = await tickets.find(text) ? tickets : callers.tokens;
  if (fromPage !== undefined && !await shelf.find(text)) {
    throw new HttpError(
      401,
      "EACCES",
      'This token or link is unknown or was revoked. A link or QR code works only once: get a new one from Devices, or with "lux9 open"',
    );
  }
  const token = await callers.verify(text, shelf);
  await checkPeerUser(token, peer, site.port);
  const { user = callers.owner, scopes } = token;
  const who = { user, isOwner: token.user === undefined && !scopes, scopes };
  const browser = browserName(request.headers.get("user-agent") ?? "");
  switch (request.method) {
    case "GET":
    case "POST": {
      if (token.kind === "session") {
        renewSession(token, callers.tokens);
        return Response.json(who, { headers: cookie(site, text, COOKIE_MS) });
      }
      if (request.method === "GET") return Response.json(who);
      // Browsers send a cookie to every port of a host, and so to other users' servers on this machine.
      const uid = site.isBehindProxy ? undefined : await peerUser(peer, site.port);
      const session = await startSession(token, callers.tokens, browser, uid);
      setupRights.redeem(token, await callers.tokens.find(session));
      // The new cookie replaces the browser's old one, which would else stay among the devices for a week.
      const replaced = await callers.tokens.find(sessionCookieOf(request.headers, site) ?? "");
      if (replaced?.kind === "session") await endSession(replaced, callers.tokens);
      return Response.json(who, { headers: cookie(site, session, COOKIE_MS) });
    }
    case "DELETE":
      if (token.kind === "session") await endSession(token, callers.tokens);
      return new Response(null, { status: 204, headers: cookie(site, "", 0) });
    default:
      throw new HttpError(405, "EINVAL", "Use GET, POST or DELETE", { allow: "GET, POST, DELETE" });
  }
}

/** Throws 401 if the token belongs to one user of this machine, and the connection is not that user's. */
export async function checkPeerUser({ kind, uid }: Token, peer: Deno.NetAddr, port: number): Promise<void> {
  if (uid === undefined || await peerUser(peer, port) === uid) return;
  const remedy = kind === "ticket" ? 'open the link that "lux9 open" printed' : "sign in again";
  throw new HttpError(401, "EACCES", `This browser runs as another user: ${remedy}`);
}

/** The page sends its token as `{"token": …}`, since a proxy's password may occupy the Authorization header. */
async function tokenInBody(request: Request): Promise<string | undefined> {
  if (request.method !== "POST" || !request.headers.get("content-type")?.includes("json")) return undefined;
  const text = new TextDecoder().decode(await readBody(request, BODY_BYTES_MAX));
  try {
    const { token } = JSON.parse(text);
    return typeof token === "string" ? token : undefined;
  } catch {
    // Clients that send the token in a header may send any body.
    return undefined;
  }
}

function sessionCookieOf(headers: Headers, site: CookieSite): string | undefined {
  return new RegExp(`(?:^|; *)${cookieName(site)}=(\\w+)`).exec(headers.get("cookie") ?? "")?.[1];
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
