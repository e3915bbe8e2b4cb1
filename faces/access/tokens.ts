import { NineError, type Scope } from "../../9p/mod.ts";
import { exists, syncFile, unlessSync } from "../../os/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";

/** Who a token stands for. */
export interface Grant {
  /** Absent: the node's owner. */
  readonly user?: string;
  /** Absent: all that the user may do. */
  readonly scopes?: readonly Scope[];
}

export interface NewToken extends Grant {
  /** A `session` is a browser's cookie. A `ticket` is good only for starting one session. A `link` is a share link. */
  readonly kind: "token" | "session" | "ticket" | "link";
  /** Its purpose, in the owner's words. */
  readonly name?: string;
  /** ISO 8601. Absent: never. */
  readonly expires?: string;
  /** The id of the token that a session or a link was made with, and ends with. */
  readonly parent?: string;
  /** Of a ticket: only a process of this user on this machine may use it. */
  readonly uid?: number;
}

export interface Token extends NewToken {
  readonly id: string;
  readonly created: string;
  /** SHA-256 of the token's text. That has 192 random bits, so a slow hash would add nothing. */
  readonly hash: string;
}

/** Finds a token in a text. The group is its id. */
export const TOKEN_TEXT = /lux9_([0-9a-f]{12})[0-9a-f]{48}/;
const ID = /^[0-9a-f]{12}$/;

export function isLive({ expires }: Token, nowMs: number): boolean {
  return expires === undefined || Date.parse(expires) > nowMs;
}

/** The tokens of a home. Each is a file that never changes, so commands and the node need no lock. */
export class Tokens {
  readonly #folder: string;

  /** `httpFolder` is where the home keeps the state of the faces. */
  constructor(readonly httpFolder: string, shelf: "tokens" | "links" = "tokens") {
    this.#folder = `${httpFolder}/${shelf}`;
  }

  /** Makes a token. Its text is returned here and kept nowhere. */
  async create(wanted: NewToken): Promise<{ token: Token; text: string }> {
    const random = crypto.getRandomValues(new Uint8Array(30)).toHex();
    const text = `lux9_${random}`;
    const id = random.slice(0, 12);
    const token = { id, ...wanted, created: new Date().toISOString(), hash: await hashOf(text) };
    await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(this.#file(id), JSON.stringify(token), { createNew: true, mode: 0o600 });
    await syncFile(this.#file(id));
    return { token, text };
  }

  /** The token with that text, expired or not. */
  async find(text: string): Promise<Token | undefined> {
    const token = this.#read(TOKEN_TEXT.exec(text)?.[1] ?? "");
    return token && token.hash === await hashOf(text) ? token : undefined;
  }

  /** Asks the disk each time, so that revoking holds from the next request on. */
  isRevoked({ id, parent }: Token): boolean {
    return !exists(this.#file(id)) || parent !== undefined && !exists(`${this.httpFolder}/tokens/${parent}`);
  }

  /** The token that a session or a link was made with. */
  parent(id: string): Token | undefined {
    return new Tokens(this.httpFolder).#read(id);
  }

  /** All that are kept, oldest first. */
  list(): Token[] {
    const ids = unlessSync(["ENOENT"], () => listDirectory(this.#folder)) ?? [];
    return ids.flatMap((id) => this.#read(id) ?? []).sort((a, b) => a.created < b.created ? -1 : 1);
  }

  /** Ends a token and its sessions, durably. ENOENT if there is none with that id. */
  async revoke(id: string): Promise<void> {
    if (!this.#read(id)) {
      throw new NineError("ENOENT", `No token has the id ${JSON.stringify(id)}: "lux9 token ls" lists them`);
    }
    Deno.removeSync(this.#file(id));
    for (const session of this.list()) if (session.parent === id) Deno.removeSync(this.#file(session.id));
    await syncFile(this.#folder);
  }

  #read(id: string): Token | undefined {
    try {
      return ID.test(id) ? JSON.parse(Deno.readTextFileSync(this.#file(id))) : undefined;
    } catch (thrown) {
      // A file that is cut short was never handed out.
      if (thrown instanceof Deno.errors.NotFound || thrown instanceof SyntaxError) return undefined;
      throw thrown;
    }
  }

  #file(id: string): string {
    return `${this.#folder}/${id}`;
  }
}

async function hashOf(text: string): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text))).toHex();
}
