import { renewSession, tokenOfLink } from "../access/mod.ts";
import { baseOf, withoutBase } from "./base.ts";
import type { Callers } from "./callers.ts";
import { errorResponse, HttpError, statusOf } from "./errors.ts";
import type { Caller, Face, FaceNode } from "./face.ts";
import { rawPath } from "./paths.ts";
import { noticePage } from "./plain_page.ts";
import { answerSession, checkPeerUser, credentialOf, hasProxyPassword, SESSION_PATH } from "./session.ts";
import { checkOrigin, checkUrl, publicHosts, type Site } from "./site.ts";

/** Every answer has these, unless its face sets them. The sandbox gives a user's HTML no scripts and no origin. */
const DEFAULT_HEADERS = Object.entries({
  "content-security-policy":
    "sandbox; default-src 'none'; img-src data:; media-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'self'",
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "same-origin",
});
/** Requests of one token that have no answer yet. */
const REQUESTS_MAX = 256;

/** Every request passes here: it is checked, gets its caller, and goes to its face. */
export class Gate {
  /** When the last request came, by `performance.now()`. */
  askedAtMs = 0;
  readonly #loaded = new Map<Face, ReturnType<Face["load"]>>();
  readonly #underWay = new WeakMap<Caller, number>();

  /** `visitors` are the callers who come by share links, and `davCallers` those of a face that judges locks. */
  constructor(
    readonly faces: readonly Face[],
    readonly node: FaceNode,
    readonly callers: Callers,
    readonly visitors: Callers,
    readonly davCallers: Callers,
  ) {}

  /** Never throws. */
  async answer(request: Request, site: Site, peer: Deno.NetAddr): Promise<Response> {
    this.askedAtMs = performance.now();
    const response = await this.#pass(request, site, peer).catch((thrown) => refusal(request, thrown));
    const { status, headers } = response;
    if (status === 101) return response;
    if (status === 401) {
      headers.set(
        "www-authenticate",
        `${this.#faceOf(request)?.signIn === "basic" ? "Basic" : "Bearer"} realm="Lux9"`,
      );
    }
    // Deno and proxies make an ETag weak when they compress, and If-Match refuses those.
    headers.set("cache-control", `${headers.get("cache-control") ?? "no-store"}, no-transform`);
    for (const [name, value] of DEFAULT_HEADERS) if (!headers.has(name)) headers.set(name, value);
    // At a 401, a browser would forget the proxy's password and ask for it again. The page goes by WWW-Authenticate.
    const isOfPage = status === 401 && request.headers.get("sec-fetch-site") === "same-origin" &&
      headers.get("www-authenticate")!.startsWith("Bearer");
    if (isOfPage && hasProxyPassword(request.headers)) {
      return new Response(response.body, { status: 403, headers });
    }
    return response;
  }

  #faceOf({ url, method }: Request): Face | undefined {
    const path = rawPath(url);
    return this.faces.find(({ at, answersOptions }) =>
      answersOptions && path === "/" && method === "OPTIONS" || at === "/" || path === at ||
      path.startsWith(`${at}/`)
    );
  }

  async #pass(request: Request, site: Site, peer: Deno.NetAddr): Promise<Response> {
    // RFC 9110, 9.3.7: it asks about the server as a whole, as a sign of life.
    if (request.method === "OPTIONS" && /^(https?:\/\/[^/]*)?\*$/.test(request.url)) {
      return new Response(null, { status: 204 });
    }
    checkUrl(request.url, site);
    const base = baseOf(request, site.base);
    // The page's addresses are relative, so its own needs the slash.
    if (base && rawPath(request.url) === base) {
      return new Response(null, { status: 308, headers: { location: `${base}/` } });
    }
    if (base) Object.defineProperty(request, "url", { value: withoutBase(request.url, base) });
    const face = this.#faceOf(request);
    if (!face) throw new HttpError(404, "ENOENT", "There is no such route: /api lists them");
    if (face.signIn === "none" || face.answersOptions && request.method === "OPTIONS") {
      return await (await this.load(face)).fetch(request, { base, hosts: publicHosts(request.url, site) });
    }
    if (face.signIn === "link") {
      // Links are followed from other sites, and no cookie counts here.
      const visitor = await this.visitors.of(tokenOfLink(rawPath(request.url), face.at) ?? "").catch(
        (thrown) => {
          if (statusOf(thrown) !== 401) throw thrown;
        },
      );
      if (!visitor) return noticePage(404, "This link has expired, or was revoked.");
      site.assign(peer, visitor.tokenId);
      return await this.#forward(face, request, visitor, base);
    }
    checkOrigin(request, site);
    const cookieSite = { isSecure: site.isSecure, isBehindProxy: site.isBehindProxy, port: site.port, base };
    if (rawPath(request.url) === SESSION_PATH) {
      return await answerSession(request, cookieSite, peer, this.callers, this.node.setupRights);
    }
    const callers = face.judgesLocks ? this.davCallers : this.callers;
    const caller = await callers.of(credentialOf(request, cookieSite));
    await checkPeerUser(caller.token, peer, site.port);
    renewSession(caller.token, this.callers.tokens);
    site.assign(peer, caller.tokenId);
    return await this.#forward(face, request, caller, base);
  }

  async #forward(face: Face, request: Request, caller: Caller, base: string): Promise<Response> {
    const count = this.#underWay.get(caller) ?? 0;
    if (count >= REQUESTS_MAX) {
      throw new HttpError(429, "EAGAIN", `This token has ${count} requests under way: wait for some`, {
        "retry-after": "1",
      });
    }
    this.#underWay.set(caller, count + 1);
    try {
      return await (await this.load(face)).fetch(request, { caller, base });
    } finally {
      this.#underWay.set(caller, this.#underWay.get(caller)! - 1);
    }
  }

  /** Loads a face once. */
  load(face: Face): ReturnType<Face["load"]> {
    return this.#loaded.getOrInsertComputed(face, () => face.load(this.node));
  }
}

/** A person who opens the page under an unknown host name gets the reason as a page. */
function refusal({ headers }: Request, thrown: unknown): Response {
  const isForPerson = thrown instanceof HttpError && thrown.status === 421 &&
    headers.get("accept")?.includes("text/html");
  return isForPerson ? noticePage(421, thrown.message) : errorResponse(thrown);
}
