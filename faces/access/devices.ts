import { NineError } from "../../os/mod.ts";
import { hasLiveDependents } from "./sessions.ts";
import { dependentsOf, isLive, lineageOf, MAKERS_MAX, type Token, Tokens } from "./tokens.ts";

/** Something that a device has made, and that ends when the device is revoked. */
export interface Dependent {
  readonly id: string;
  readonly kind: "link" | "sign-in" | "sign-in code" | "invitation";
  /** A link's path, a device's name, or an invitation's id in the mesh. */
  readonly name: string;
}

const TICKET_MS = 10 * 60_000;
/** Sessions and unused tickets of one user. */
const SIGN_INS_MAX = 200;
const KINDS: Partial<Record<Token["kind"], Dependent["kind"]>> = {
  session: "sign-in",
  ticket: "sign-in code",
  invitation: "invitation",
};

/** The browsers and programs that have access to a node, as of the construction: each is a session or a token. */
export class Devices {
  readonly tokens: Tokens;
  readonly #all: readonly Token[];

  constructor(httpFolder: string) {
    this.tokens = new Tokens(httpFolder);
    this.#all = this.tokens.ofAllShelves().filter((one) => !this.tokens.hasRevokedMaker(one));
  }

  /**
   * Oldest first. An ended one is listed while something that it made works. The owner sees all, other users their own, and a
   * device with scopes only itself and those that it added.
   */
  list(asker?: Token): Token[] {
    const visible = asker?.scopes
      ? [...this.#all.filter(({ id }) => id === asker.id), ...dependentsOf(asker.id, this.#all)]
      : this.#all.filter(({ user }) => asker?.user === undefined || user === asker.user);
    return visible.filter(({ kind }) => kind === "token" || kind === "session")
      .filter((one) => isLive(one, Date.now()) || hasLiveDependents(one.id, this.#all));
  }

  dependents(id: string): Dependent[] {
    return dependentsOf(id, this.#all).filter((one) => isLive(one, Date.now())).map((one) => {
      const kind = KINDS[one.kind] ?? "link";
      return {
        id: one.id,
        kind,
        name: (kind === "link" ? (one.documents ?? one.scopes?.[0])?.path : one.name) ?? one.id,
      };
    });
  }

  /** The id of the token that a browser signed in with, if it still works. A browser that scanned a QR code never saw one. */
  signInToken(id: string): string | undefined {
    const session = this.#all.find((one) => one.id === id);
    if (session?.kind !== "session" || session.madeBy !== undefined) return undefined;
    // A session takes the name of the token or the code that started it.
    const token = this.#all.find((one) => one.id === session.parent && one.name === session.name);
    return token && isLive(token, Date.now()) ? token.id : undefined;
  }

  /** Counts the links that a session may have made: those in the stored format of 0.3.0, which records neither browsers nor makers. */
  untracedLinks(id: string): number {
    const session = this.#all.find((one) => one.id === id);
    if (session?.kind !== "session" || session.browser !== undefined) return 0;
    return this.#all.filter((one) =>
      one.kind === "link" && one.madeBy === undefined && one.parent === session.parent &&
      one.user === session.user && one.created >= session.created && isLive(one, Date.now())
    ).length;
  }

  /** Makes a ticket that signs one browser in, with the user and the scopes of `maker` and nothing else of it. */
  async add(name: string, maker: Token): Promise<{ token: Token; text: string }> {
    const { user, scopes } = maker;
    const signIns = this.#all.filter((one) =>
      (one.kind === "session" || one.kind === "ticket") && one.user === user && isLive(one, Date.now())
    );
    if (signIns.length >= SIGN_INS_MAX) {
      throw new NineError(
        "EDQUOT",
        `A user has at most ${SIGN_INS_MAX} sign-ins and unused codes: revoke some`,
      );
    }
    // The new device's links have two makers more.
    if (this.tokens.makersOf(maker).length + 2 > MAKERS_MAX) {
      throw new NineError(
        "EDQUOT",
        `At most ${MAKERS_MAX} devices can each be added by the one before: sign in with "lux9 open" or a token, and add it there`,
      );
    }
    const tickets = new Tokens(this.tokens.httpFolder, "tickets");
    // Only tidying: these tickets are refused already.
    await Promise.allSettled(
      tickets.list().filter((one) => !tickets.works(one)).map(({ id }) => tickets.revoke(id)),
    );
    const lineage = lineageOf(maker);
    const expires = tickets.cappedEnd(Date.now() + TICKET_MS, lineage.parent);
    return await tickets.create({ kind: "ticket", name, user, scopes, ...lineage, expires });
  }
}
