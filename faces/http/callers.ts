import { type Grant, isLive, type Token, type Tokens } from "../access/mod.ts";
import type { Files } from "../client/files/mod.ts";
import { HttpError } from "./errors.ts";
import type { Caller } from "./face.ts";

interface Known {
  readonly token: Token;
  readonly caller: Promise<Caller>;
  readonly ending: AbortController;
}

/** How soon downloads and event streams end after their token has. */
const SWEEP_MS = 1000;

/** The tokens in use, each with its connection to the tree. */
export class Callers {
  readonly #known = new Map<string, Known>();
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    readonly tokens: Tokens,
    readonly owner: string,
    readonly connect: (grant: Grant) => Promise<Files>,
    readonly hasUser: (name: string | undefined) => boolean,
  ) {}

  /** The caller with this token. Throws 401 unless it is valid now. */
  async of(text: string): Promise<Caller> {
    const known = this.#known.get(text);
    if (known && this.tokens.works(known.token)) return await known.caller;
    const token = await this.verify(text);
    if (token.kind === "ticket") {
      throw new HttpError(401, "EACCES", "A ticket is only for signing in to the page");
    }
    return await (this.#known.get(text) ?? this.#admit(text, token)).caller;
  }

  /** Throws 401 unless the token is valid now. */
  async verify(text: string, shelf: Tokens = this.tokens): Promise<Token> {
    const token = await shelf.find(text);
    if (token && shelf.works(token) && this.hasUser(token.user)) return token;
    if (token?.kind === "session") {
      throw new HttpError(401, "EACCES", "This sign-in has ended: sign in again");
    }
    if (token?.kind === "ticket") {
      throw new HttpError(
        401,
        "EACCES",
        'This sign-in link has expired: get a new one with "lux9 open", or from Devices',
      );
    }
    const reason = token && !isLive(token, Date.now())
      ? `expired at ${token.expires}`
      : token && !this.hasUser(token.user)
      ? `is of the removed user ${token.user}`
      : "is unknown or was revoked";
    throw new HttpError(401, "EACCES", `The token ${reason}: "lux9 token create" makes a new one`);
  }

  close(): void {
    clearInterval(this.#timer);
    for (const { ending } of this.#known.values()) ending.abort();
  }

  #admit(text: string, token: Token): Known {
    this.#timer ??= setInterval(() => this.#sweep(), SWEEP_MS);
    const ending = new AbortController();
    const { user = this.owner, scopes, id: tokenId } = token;
    const isOwner = token.user === undefined && !scopes;
    // The node itself must keep hidden and denied files from a share link, since a recipe reads its inputs there.
    const isPublic = token.kind === "link" && !token.documents;
    const grant = {
      user: token.user,
      scopes: isPublic
        ? scopes?.map((scope) => ({ ...scope, isPublic, skipsHidden: !token.hidden }))
        : scopes,
    };
    const caller = this.connect(grant)
      .then((files) => ({ user, grant, scopes, token, tokenId, isOwner, files, ended: ending.signal }));
    const client = caller.then(({ files }) => files.tree.client);
    client.then(({ ended }) => ended).catch(() => {}).then(() => ending.abort());
    ending.signal.addEventListener("abort", () => {
      this.#known.delete(text);
      client.then((open) => open[Symbol.asyncDispose]()).catch(() => {});
    });
    const known = { token, caller, ending };
    this.#known.set(text, known);
    return known;
  }

  #sweep(): void {
    for (const { token, ending } of this.#known.values()) if (!this.tokens.works(token)) ending.abort();
  }
}
