import { NineError, type Scope } from "../../9p/mod.ts";
import { exists, ignoreErrnoSync, syncFile } from "../../os/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";

/** Who a token stands for. */
export interface Grant {
  /** Absent: the node's owner. */
  readonly user?: string;
  /** Absent: all that the user may do. */
  readonly scopes?: readonly Scope[];
}

/** The documents that a link for Automerge clients covers. */
export interface LinkedDocuments {
  /** The server's name, and its folder in the tree. */
  readonly server: string;
  readonly folder: string;
  /** Absent: all of the server's documents. */
  readonly id?: string;
  readonly write: boolean;
}

export interface NewToken extends Grant {
  /**
   * A `session` is a browser's cookie. A `ticket` is good only for starting one session. A `link` is a share link. An
   * `invitation` opens nothing: it records who made an invitation to the mesh.
   */
  readonly kind: "token" | "session" | "ticket" | "link" | "invitation";
  /** Its purpose, in the owner's words. */
  readonly name?: string;
  /** ISO 8601. Absent: never. */
  readonly expires?: string;
  /** The id of the token that a session or a link was made with, and ends with. */
  readonly parent?: string;
  /** The id of the session that made it. Revoking that session ends it; signing out does not. */
  readonly madeBy?: string;
  /** Of a session, as "Firefox on Android". */
  readonly browser?: string;
  /** Of a ticket or a session: only a process of this user on this machine may use it. */
  readonly uid?: number;
  /** Of a share link. `folder` is the mark of its folder, and is absent for a file. `sources` are the marks of what fed its path. */
  readonly target?: { readonly folder?: string; readonly sources?: readonly string[] };
  /** Of a link to a folder: it also shows the names that begin with a dot. */
  readonly hidden?: boolean;
  /** Of a link for Automerge clients. */
  readonly documents?: LinkedDocuments & { readonly path: string };
}

export interface Token extends NewToken {
  readonly id: string;
  readonly created: string;
  /** SHA-256 of the token's text. That has 192 random bits, so a slow hash would add nothing. */
  readonly hash: string;
}

/** Finds a token in a text. The group is its id. */
export const TOKEN_TEXT = /lux9_([0-9a-f]{12})[0-9a-f]{48}/;
/** Part of the hashed text of a link for Automerge clients. So no route for share links takes its secret. */
export const AUTOMERGE_SUFFIX = " automerge";
const ID = /^[0-9a-f]{12}$/;

/**
 * The folders that hold tokens. Tickets that a device made have their own.
 */
const SHELVES = ["tokens", "links", "tickets", "invitations"] as const;
/** The longest chain of sessions that each made the next. */
export const MAKERS_MAX = 32;

/** The fields that make a new token or link end with `maker`. */
export function lineageOf({ kind, id, parent }: Token): Pick<NewToken, "parent" | "madeBy"> {
  return kind === "token" ? { parent: id } : { parent, madeBy: id };
}

/** All that a token or session has made, and all that those have made. */
export function dependentsOf(id: string, all: readonly Token[]): Token[] {
  const childrenOf = (id: string) => all.filter(({ parent, madeBy }) => parent === id || madeBy === id);
  const found = new Set(childrenOf(id));
  for (const one of found) {
    if (one.kind === "session") { for (const child of childrenOf(one.id)) found.add(child); }
  }
  return [...found];
}

export function isLive({ expires }: Token, nowMs: number): boolean {
  return expires === undefined || Date.parse(expires) > nowMs;
}

/** The tokens of a home. Each is a file that is never replaced, so commands and the node need no lock. */
export class Tokens {
  readonly #folder: string;

  /** `httpFolder` is where the home keeps the state of the faces. */
  constructor(readonly httpFolder: string, shelf: typeof SHELVES[number] = "tokens") {
    this.#folder = `${httpFolder}/${shelf}`;
  }

  /** Makes a token. Its text is returned here and kept nowhere. */
  async create(wanted: NewToken): Promise<{ token: Token; text: string }> {
    const random = crypto.getRandomValues(new Uint8Array(30)).toHex();
    const text = `lux9_${random}${wanted.documents ? AUTOMERGE_SUFFIX : ""}`;
    const id = random.slice(0, 12);
    const token = { id, ...wanted, created: new Date().toISOString(), hash: await hashOf(text, wanted) };
    await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(this.#file(id), JSON.stringify(token), { createNew: true, mode: 0o600 });
    await syncFile(this.#file(id));
    return { token, text };
  }

  /** The token with that text, expired or not. */
  async find(text: string): Promise<Token | undefined> {
    const token = this.get(TOKEN_TEXT.exec(text)?.[1] ?? "");
    return token && token.hash === await hashOf(text, token) ? token : undefined;
  }

  /** Asks the disk each time, so that revoking holds from the next request on. */
  isRevoked(token: Token): boolean {
    return !exists(this.#file(token.id)) || this.hasRevokedMaker(token);
  }

  /** Whether a token is neither expired nor revoked now. A session's end moves, so it is read again. */
  works(token: Token): boolean {
    const current = token.kind === "session" ? this.get(token.id) : token;
    return current !== undefined && isLive(current, Date.now()) && !this.isRevoked(current);
  }

  hasRevokedMaker(token: Token): boolean {
    if (token.parent !== undefined && !exists(`${this.httpFolder}/tokens/${token.parent}`)) return true;
    return (this.makersOf(token).at(-1) ?? token).madeBy !== undefined;
  }

  /** The session that made a token, the one that added that session, and so on, as far as they are kept. */
  makersOf({ madeBy }: Token): Token[] {
    const makers: Token[] = [];
    while (madeBy !== undefined && makers.length < MAKERS_MAX) {
      const maker = this.parent(madeBy);
      if (!maker) break;
      makers.push(maker);
      madeBy = maker.madeBy;
    }
    return makers;
  }

  /** `wantedMs` in ISO 8601, or the end of the token `parent` if that is earlier. */
  cappedEnd(wantedMs: number, parent: string | undefined): string {
    const limit = parent && this.parent(parent)?.expires;
    return new Date(Math.min(wantedMs, limit ? Date.parse(limit) : Infinity)).toISOString();
  }

  /** The token that a session or a link was made with. */
  parent(id: string): Token | undefined {
    return new Tokens(this.httpFolder).get(id);
  }

  /** All that are kept, oldest first. */
  list(): Token[] {
    const ids = ignoreErrnoSync(["ENOENT"], () => listDirectory(this.#folder)) ?? [];
    return ids.flatMap((id) => this.get(id) ?? []).sort((a, b) => a.created < b.created ? -1 : 1);
  }

  ofAllShelves(): Token[] {
    return SHELVES.flatMap((shelf) => new Tokens(this.httpFolder, shelf).list());
  }

  /**
   * Moves a session's end. The file keeps its length and is overwritten in place, since replacing it could bring back a
   * session that a command has just revoked.
   */
  setExpiry(id: string, expires: string): void {
    const text = Deno.readTextFileSync(this.#file(id));
    using file = Deno.openSync(this.#file(id), { write: true });
    file.writeSync(
      new TextEncoder().encode(JSON.stringify({ ...JSON.parse(text), expires }).padEnd(text.length)),
    );
  }

  /** Makes a session expire, durably and whatever the clock says. */
  async expire(id: string): Promise<void> {
    this.setExpiry(id, new Date(0).toISOString());
    await syncFile(this.#file(id));
  }

  /** When a token was made or last renewed. */
  writtenMs(id: string): number {
    return ignoreErrnoSync(["ENOENT"], () => Deno.statSync(this.#file(id)))?.mtime?.getTime() ?? 0;
  }

  /** Ends a token and all that it has made, durably. ENOENT if there is none with that id. */
  async revoke(id: string): Promise<void> {
    const token = this.get(id);
    if (!token) {
      throw new NineError("ENOENT", `No token has the id ${JSON.stringify(id)}: "lux9 token ls" lists them`);
    }
    Deno.removeSync(this.#file(id));
    const changed = new Set([this.#folder]);
    // Its dependents are refused already. They are removed too, so that no list shows them.
    const isMaker = token.kind === "token" || token.kind === "session";
    for (const dependent of isMaker ? dependentsOf(id, this.ofAllShelves()) : []) {
      // This record stays until the mesh has cancelled the invitation.
      if (dependent.kind === "invitation") continue;
      for (const shelf of SHELVES) {
        ignoreErrnoSync(["ENOENT"], () => {
          Deno.removeSync(`${this.httpFolder}/${shelf}/${dependent.id}`);
          changed.add(`${this.httpFolder}/${shelf}`);
        });
      }
    }
    for (const folder of changed) await syncFile(folder);
  }

  get(id: string): Token | undefined {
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

/** A link to a folder is hashed differently, so that 0.6.0, which would show more by it, does not take it. */
async function hashOf(text: string, { target }: NewToken): Promise<string> {
  const hashed = new TextEncoder().encode(target?.folder ? `${text} folder` : text);
  return new Uint8Array(await crypto.subtle.digest("SHA-256", hashed)).toHex();
}
