import type { FileServer, Invalidation, Message, User } from "../../../../9p/mod.ts";
import {
  closeOpened,
  type Condition,
  type Fid,
  type LeaseServer,
  type News,
  NewsMode,
  NOFID,
  type Opened,
  type Request,
  type Session,
  Step,
  useOf,
} from "../../../../9p/leases/mod.ts";
import type { Exports } from "../../exports/mod.ts";
import { LeaseTable } from "./lease_table.ts";
import {
  abilitiesFor,
  answerFound,
  answerMissing,
  answerPeek,
  checkLook,
  openLooked,
  walkNames,
} from "./look.ts";
import { type LeaseHost, optional, Survey } from "./survey.ts";

/** A rename changes two names. The rest is for requests that run at the same time. */
const OWN_CHANGES_MAX = 8;

/** Serves the cache of one peer's session: grants leases, and revokes them when files or rights change. */
export class PeerLeases implements LeaseServer {
  readonly #table: LeaseTable;
  readonly #surveys = new Set<Survey>();
  readonly #subscriptions = new DisposableStack();
  /** Known from the first Tlook on. */
  #user: User | undefined;
  /** The peer's latest changes. It will stat those files next, so the Tnews behind a change describes them. */
  #ownChanges: Invalidation[] = [];
  /** These answer the waiting Tnews of the modes WAIT and ALARM. */
  #wake: (() => void) | undefined;
  #raiseAlarm: (() => void) | undefined;

  constructor(
    readonly session: Session,
    readonly host: LeaseHost,
    readonly exports: Exports,
  ) {
    this.#table = new LeaseTable(session.server as FileServer<object>);
  }

  async look(message: Message<"Tlook">, request: Request): Promise<void> {
    const from = this.session.fid(message.fid, request).asFile();
    request.names = message.wname;
    checkLook(message, from);
    request.isUnasked = message.steps === Step.PEEK;
    if (message.newfid !== NOFID) this.session.checkFree(message.newfid);
    if (!this.#user) this.#subscribe();
    this.#user = from.user;
    await this.session.during(from, request, this.#look(message, from, request));
  }

  async #look(message: Message<"Tlook">, from: Fid, request: Request): Promise<void> {
    const { session } = this;
    const walked = await walkNames(from, message.wname, request);
    const { node } = walked;
    const isFound = walked.missing.length === 0;
    let opened: Opened | undefined;
    session.server.hold?.(node);
    try {
      if (isFound && message.steps === Step.OPEN) opened = await openLooked(node, message.flags, request);
      await this.#survey(request, async (survey) => {
        // A file that is fetched ahead is described by its listing, its peek and its open.
        survey.repeatsLeases = !request.isUnasked && (message.steps !== Step.OPEN || message.count > 0);
        const answerThere = request.isUnasked ? answerPeek : answerFound;
        const answer = isFound
          ? await answerThere(survey, message, from, node, opened)
          : await answerMissing(survey, walked);
        return (news) => {
          if (isFound && message.newfid !== NOFID) {
            const fid = session.bind(message.newfid, node, from.root, from.user, request);
            if (opened) fid.use = useOf(session, opened, false);
            opened = undefined;
          }
          request.moved(answer.data.length);
          request.reply("Rlook", { ...answer, found: answer.found | abilitiesFor(from), news });
        };
      });
    } finally {
      try {
        // No fid has taken the open file over.
        if (opened) await closeOpened(session, opened, request);
      } finally {
        session.server.drop?.(node);
      }
    }
  }

  async holds({ fid, wname, file }: Condition, request: Request): Promise<boolean> {
    const { session } = this;
    const from = session.fids.get(fid);
    if (!from) return false;
    // The request's own fid, which its errors name, is another one.
    request.user = from.user;
    const walked = await optional(() =>
      session.during(from, request, walkNames(from.asFile(), wname, request))
    );
    return walked?.missing.length === 0 && session.server.qid(walked.node).path === file;
  }

  async news({ oldtag, mode }: Message<"Tnews">, request: Request): Promise<void> {
    const change = this.session.waiting(oldtag);
    if (change) await new Promise<void>((done) => change.onDone(done));
    if (mode === NewsMode.RESET) this.#changed({}, this.session);
    if (mode === NewsMode.WAIT || mode === NewsMode.STOP) this.#wake?.();
    if (mode === NewsMode.WAIT && !this.#table.hasRevocations) {
      await new Promise<void>((wake) => this.#wake = wake);
    }
    if (mode === NewsMode.ALARM || mode === NewsMode.STOP) this.#raiseAlarm?.();
    if (mode === NewsMode.ALARM && !this.#table.hasRevocations) {
      await new Promise<void>((raise) => this.#raiseAlarm = raise);
    }
    if (this.#user) request.user = this.#user;
    await this.#survey(request, async (survey) => {
      if (mode === NewsMode.NOW) await this.#offerOwnChanges(survey);
      return (news) => request.reply("Rnews", { news });
    });
  }

  close(): void {
    this.#subscriptions.dispose();
    this.#changed({});
  }

  /**
   * Runs `collect`, and then the reply that it returns. Leases are granted and revocations taken in the same turn as the reply
   * is written, so the client can apply the news of all replies in the order in which they arrive.
   */
  async #survey(request: Request, collect: (survey: Survey) => Promise<(news: News) => void>): Promise<void> {
    const table = this.#table;
    await table.recheck(this.host.call);
    if (request.dropped) return;
    const survey = new Survey(table, this.host, this.session.engine.principals, request);
    this.#surveys.add(survey);
    try {
      const reply = await collect(survey);
      if (request.dropped) return;
      const granted = survey.grant();
      this.#send(reply, { ...table.takeRevocations(), granted });
    } finally {
      this.#surveys.delete(survey);
    }
  }

  #send(reply: (news: News) => void, news: News): void {
    try {
      reply(news);
    } catch (thrown) {
      // These revocations will never arrive.
      this.#changed({});
      throw thrown;
    }
  }

  async #offerOwnChanges(survey: Survey): Promise<void> {
    for (const { dir, name } of this.#ownChanges.splice(0)) {
      const [parent] = this.#table.directoriesWith(dir!);
      if (!parent || parent.coverage === "none") continue;
      await survey.offer(parent, name!);
      await survey.offerPath(parent);
    }
  }

  #subscribe(): void {
    const { namespace } = this.host;
    const revokeAll = () => this.#changed({});
    this.#subscriptions.defer(this.exports.changed.subscribe(revokeAll));
    this.#subscriptions.defer(namespace.policyChanged.subscribe(revokeAll));
    // A borrow holds readers back, also those who would read from their cache.
    this.#subscriptions.defer(
      namespace.events.listenForCache((change, origin) =>
        this.#changed(change.isBorrowed ? {} : change, origin)
      ),
    );
  }

  #changed(change: Invalidation, origin?: object): void {
    this.#table.invalidate(change);
    for (const survey of this.#surveys) survey.changed(change);
    if (origin !== this.session) {
      if (this.#table.hasRevocations) this.#wake?.();
      if ((change.file ?? change.dir) === undefined) this.#raiseAlarm?.();
    } else if (change.name !== undefined) {
      this.#ownChanges = [...this.#ownChanges, change].slice(-OWN_CHANGES_MAX);
    }
  }
}
