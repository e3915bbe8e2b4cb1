import {
  type Attr,
  canWrite,
  Errno,
  errnoOf,
  type MaybePromise,
  type Message,
  NineError,
  phraseOf,
  type Qid,
  Qt,
  type RequestContext,
  type U64,
  withoutStack,
} from "../../../9p/mod.ts";
import {
  type Body,
  type Condition,
  type Description,
  Found,
  LOOK_NAMES_MAX,
  looksStored,
  RemoteFile,
  Step,
} from "../../../9p/leases/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { LinkConnection } from "../link.ts";
import type { Dentry } from "../dentry.ts";
import type { Requester } from "../requester.ts";
import type { Remote } from "../remote.ts";
import { type Clock, isRecent, Leases, TRUST_MS } from "./leases.ts";
import { CachedWalks } from "./cached_walks.ts";
import { type Answers, lacks } from "./kept_answers.ts";
import { RememberedNames } from "./remembered_names.ts";
import { allowsStale } from "./stale_sessions.ts";

/** The result of a Tlook with a new fid. `file` is undefined if a name was missing. */
export interface Looked {
  readonly life: LinkConnection;
  readonly leases: Leases;
  readonly reply: Message<"Rlook">;
  readonly file: RemoteFile | undefined;
}

/** A way to a file: names below a dentry that has a fid. */
interface Route {
  readonly from: Dentry;
  readonly wname: string[];
}

/** The description that a walk has brought without a lease. `revision` is that of `leases` at the time. */
interface Walked {
  readonly file: Description;
  readonly leases: Leases;
  readonly revision: number;
  readonly atMs: number;
}

/** A kernel's lookup is a walk and a stat, and the stat follows within this time. */
const JUST_WALKED_MS = 20;
/** How long a directory goes without the cache after an open has found one of its cached names outdated. */
const UNSTEADY_MS = 3000;
/** A rename follows the walk to its new name at once, but may wait for a stalled link on its way here. */
const SAID_MISSING = { max: 4096, ms: 60_000 };

/** Answers walks and stats from the leases, or else with one Tlook. */
export class Lookups {
  readonly remembered: RememberedNames;
  readonly #leases = new WeakMap<LinkConnection, Leases>();
  readonly #walks: CachedWalks;
  readonly #unsteadyMs = new WeakMap<Dentry, number>();
  /** The opens under way. A mount sends a walk and a stat along with its open, and needs them to be as fresh as that. */
  readonly #opening = new Map<Dentry | undefined, number>();
  /** The recipe that was reported missing together with a name. It is good for the next walk of the same request only. */
  readonly #missingRecipe = new WeakMap<RequestContext, { readonly dir: Dentry; readonly name: string }>();
  /** When each name was last answered as missing without asking, by "QID/NAME". */
  readonly #saidMissingMs = new Map<string, number>();
  readonly #justWalked = new WeakMap<Dentry, Walked>();

  constructor(
    readonly plain: Remote["server"],
    readonly requester: Requester,
    readonly clock: Clock,
    readonly onDoubt: (file: U64) => void,
  ) {
    this.remembered = new RememberedNames(clock);
    this.#walks = new CachedWalks(clock);
  }

  /** Undefined while there is no connection, and for a node that grants no leases. */
  leasesOf(connection = this.requester.link.current): Leases | undefined {
    if (!connection?.client.hasLeases || connection.client.end) return undefined;
    return this.#leases.getOrInsertComputed(connection, () =>
      new Leases(connection.client, this.clock, {
        onDoubt: this.onDoubt,
        onNews: (sentMs) => this.#walks.judge(sentMs, (dentry) => this.#isLeased(dentry)),
      }));
  }

  /** Whether a Tlook is worth sending for the dentry. */
  canLookAt(dentry: Dentry): boolean {
    return dentry.parent !== undefined && looksStored(dentry.qid) && !this.#isUnsteady(dentry.parent) &&
      this.leasesOf() !== undefined;
  }

  /** The description of a dentry, if the cache may answer for it. */
  cached(dentry: Dentry, call: RequestContext): Description | undefined {
    const file = dentry.parent && !dentry.isDetached
      ? this.cachedChild(dentry.parent, dentry.name, call)
      : undefined;
    return file?.qid.path === dentry.qid.path ? file : undefined;
  }

  /** The earlier answers about a dentry, if they may be given again for this request. */
  keptAnswers(dentry: Dentry, call: RequestContext): Answers | undefined {
    const file = allowsStale(call) ? this.cached(dentry, call) : undefined;
    return file && this.leasesOf()!.answers.get(file.lease);
  }

  forgetAnswers(dentry: Dentry): void {
    const file = this.#leased(dentry);
    if (file) this.leasesOf()!.answers.forget(file.lease);
  }

  /** Whether a client may believe that the name is missing only because the cache said so. It is true once. */
  takeSaidMissing(dir: Dentry, name: string): boolean {
    const key = keyOf(dir, name);
    const saidMs = this.#saidMissingMs.get(key);
    this.#saidMissingMs.delete(key);
    return isRecent(this.clock, saidMs, SAID_MISSING.ms);
  }

  /** A client has found the name. If it was told otherwise over a second ago, that was for another command. */
  noteFound(dir: Dentry, name: string): void {
    const key = keyOf(dir, name);
    if (!isRecent(this.clock, this.#saidMissingMs.get(key), TRUST_MS)) this.#saidMissingMs.delete(key);
  }

  /** Other users' rights depend on permission bits, which the guard reads through this server. So they always get fresh ones. */
  cachedChild(dir: Dentry, name: string, { user }: RequestContext): Description | undefined {
    if (user.standing !== "owner" || !this.leasesOf()?.isTrusted()) return undefined;
    if (this.#isUnsteady(dir) || this.#opening.has(dir.children.get(name))) return undefined;
    this.requester.link.watch();
    return this.#leasedChild(dir, name);
  }

  #leasedChild(dir: Dentry, name: string): Description | undefined {
    const connection = this.requester.link.current;
    const names = dir.path();
    if (!names || !connection) return undefined;
    const { path } = dir.parent ? dir.qid : connection.root.qid;
    return this.leasesOf(connection)?.files.get(["", ...names, name].join("/"), path);
  }

  #leased({ parent, name, qid }: Dentry): Description | undefined {
    const file = parent && this.#leasedChild(parent, name);
    return file?.qid.path === qid.path ? file : undefined;
  }

  #isLeased(dentry: Dentry): boolean {
    return this.#leased(dentry) !== undefined;
  }

  walk(dir: Dentry, name: string, call: RequestContext): MaybePromise<Dentry> {
    const recipe = this.#missingRecipe.get(call);
    this.#missingRecipe.delete(call);
    if (recipe?.dir === dir && recipe.name === name) throw missing();
    const file = this.cachedChild(dir, name, call);
    if (!file && this.#isKeptAsMissing(dir, name, call)) {
      evictOldest(this.#saidMissingMs.set(keyOf(dir, name), this.clock.nowMs()), SAID_MISSING.max);
      this.#missingRecipe.set(call, { dir, name: `${name}.fn` });
      throw missing();
    }
    if (!file) return this.#walkVerified(dir, name, call);
    const dentry = this.requester.dentries().named(dir, name, { ...file.qid });
    this.#walks.add(dentry);
    this.remembered.add(dentry, true);
    // With a fid, a working directory survives a rename on the other node.
    if (dentry.qid.type & Qt.DIR) this.bind(dentry, call);
    return dentry;
  }

  /** A name that has a dentry was found since, by a request that asked. */
  #isKeptAsMissing(dir: Dentry, name: string, call: RequestContext): boolean {
    const answers = this.keptAnswers(dir, call);
    return answers !== undefined && lacks(answers, name) && !dir.children.has(name);
  }

  /** Whether `walk` would answer without the other node. */
  knows(dir: Dentry, name: string, call: RequestContext): boolean {
    return this.cachedChild(dir, name, call) !== undefined || this.#isKeptAsMissing(dir, name, call) ||
      this.#missingRecipe.get(call)?.name === name;
  }

  /** A name that is missing in a moved directory may exist under the path that the client means, so that gives ESTALE. */
  async #walkVerified(dir: Dentry, name: string, call: RequestContext): Promise<Dentry> {
    const directories = this.uncheckedNames(dir, call);
    // A name that was there before is seldom missing, so its check can wait.
    const early = dir.children.has(name) ? undefined : this.beginCheck(directories, call);
    try {
      const dentry = await this.#walkThere(dir, name, call);
      this.remembered.add(dentry, this.#isLeased(dentry));
      return dentry;
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOENT) await (early ?? this.beginCheck(directories, call))();
      throw thrown;
    }
  }

  /**
   * `verifyNames` without a round trip of its own: call it before a request, and call its result afterwards. With leases, that
   * request brings the news. Without them, the question travels beside it.
   */
  beginCheck(dentries: readonly Dentry[], call: RequestContext): () => Promise<void> {
    if (dentries.every((dentry) => this.remembered.wasLeased(dentry))) {
      return () => this.verifyNames(dentries, "leases", call);
    }
    const asking = this.verifyNames(dentries, "asking", {
      user: call.user,
      signal: this.requester.link.closing,
    });
    // The caller may not need the answer.
    Promise.allSettled([asking]);
    return () => orAborted(asking, call.signal);
  }

  async #walkThere(dir: Dentry, name: string, call: RequestContext): Promise<Dentry> {
    const dentries = this.requester.dentries();
    const before = dir.children.get(name);
    const mayLook = !dir.parent || looksStored(dir.qid);
    const { from, wname } = this.#freshRouteTo(dir, call);
    const leasedDir = allowsStale(call) && !dir.isDetached ? this.#leased(dir) : undefined;
    const leases = this.leasesOf();
    const looked = mayLook ? await this.#look({ from, wname: [...wname, name] }, {}, call) : undefined;
    if (!looked) return await this.plain.walk(dir, name, call);
    const { file, life, reply } = looked;
    if (file) {
      const dentry = dentries.arrived(dir, name, file, { life, file });
      this.#noteWalked(dentry, looked);
      return dentry;
    }
    // The directory itself may be missing, since it can have been moved with a program inside it.
    if (wname.length > 0 && !(reply.found & Found.NO_RECIPE) && !this.cached(dir, call)) {
      return await this.plain.walk(dir, name, call);
    }
    if (before && dir.children.get(name) === before) dentries.detach(before);
    // The numbers of leases mean nothing on another connection.
    if (leasedDir && reply.found & Found.NO_RECIPE && looked.leases === leases) {
      leases.answers.addMissing(leasedDir.lease, name);
    }
    // Only the request of a client has a tag. The node's own calls last for ever.
    if (reply.found & Found.NO_RECIPE && call.tag !== undefined) {
      this.#missingRecipe.set(call, { dir, name: `${name}.fn` });
    }
    throw missing();
  }

  #noteWalked(dentry: Dentry, { leases, reply: { file: [file] } }: Looked): void {
    if (file.lease !== 0) this.#justWalked.delete(dentry);
    else this.#justWalked.set(dentry, { file, leases, revision: leases.revision, atMs: this.clock.nowMs() });
  }

  /** The attributes that the walk to the dentry has just brought. They are good for one stat, unless anything has changed since. */
  #takeWalked(dentry: Dentry, { user }: RequestContext): Attr | undefined {
    const walked = this.#justWalked.get(dentry);
    if (!walked || user.standing !== "owner") return undefined;
    this.#justWalked.delete(dentry);
    const { file, leases, revision, atMs } = walked;
    const isCurrent = leases === this.leasesOf() && revision === leases.revision;
    return isCurrent && isRecent(this.clock, atMs, JUST_WALKED_MS) ? leases.attrOf(file) : undefined;
  }

  /** Asks for the attributes of a dentry that the cache has no answer for. */
  async getattr(dentry: Dentry, call: RequestContext): Promise<Attr> {
    const walked = this.#takeWalked(dentry, call);
    if (walked) return walked;
    const { from, wname } = this.#routeTo(dentry);
    const attr = wname.length > LOOK_NAMES_MAX ? undefined : await ignoreErrno(
      ["ENOTDIR"],
      this.requester.by(from, call, async ({ life, file: { fid } }) => {
        const leases = this.leasesOf(life);
        const described = (await leases?.look({ fid, wname }, call.signal))?.file[0];
        return described && leases!.attrOf(described);
      }),
    );
    if (attr?.qid.path !== dentry.qid.path) return await this.plain.getattr(dentry, undefined, call);
    dentry.qid = { ...attr.qid };
    return attr;
  }

  /**
   * Opens a dentry, and returns the dentry of the file that was opened. Names that the cache has just answered are walked again
   * by the other node, so the open is as fresh as without a cache. Undefined if the standard requests have to do it.
   */
  async open(
    dentry: Dentry,
    fields: Partial<Body<"Tlook">>,
    call: RequestContext,
  ): Promise<Looked & { place: Dentry; file: RemoteFile } | undefined> {
    const route = this.#freshRouteTo(dentry, call);
    this.bind(dentry, call);
    this.#opening.set(dentry, (this.#opening.get(dentry) ?? 0) + 1);
    try {
      // The route was chosen first, because news that arrive meanwhile could confirm a walk that inotify has yet to refute.
      const look = (own: RequestContext) => this.#look(route, fields, own);
      const above = canWrite(fields.flags ?? 0) ? this.uncheckedNames(dentry, call).filter(isDirectory) : [];
      const verify = () => this.verifyNames(above, "asking", call);
      const looked = await (above.length > 0 ? this.checked([above[0]], call, verify, look) : look(call));
      const file = looked?.file;
      if (file && this.requester.dentries().identify(dentry, { ...file.qid })) {
        return { ...looked, place: dentry, file };
      }
      // A file that is replaced all the time would outdate each cached walk again, and a mount tries only twice.
      this.#unsteadyMs.set(dentry.parent!, this.clock.nowMs());
      if (file) {
        return {
          ...looked,
          file,
          place: this.requester.dentries().named(dentry.parent!, dentry.name, { ...file.qid }),
        };
      }
      if (looked && !(dentry.qid.type & Qt.DIR)) throw missing();
      return undefined;
    } finally {
      const others = this.#opening.get(dentry)! - 1;
      if (others > 0) this.#opening.set(dentry, others);
      else this.#opening.delete(dentry);
    }
  }

  /**
   * Does what `verify` and then `act` do, in one round trip if each dentry still has its whole path. That is stricter than `verify`,
   * which allows for a directory that was moved long ago, so `verify` decides after a failure.
   */
  async checked<T>(
    dentries: readonly Dentry[],
    call: RequestContext,
    verify: () => Promise<unknown>,
    act: (call: RequestContext, isConditional: boolean) => Promise<T>,
  ): Promise<T> {
    const conditions = this.#conditionsFor(dentries, call);
    if (conditions) {
      const { user, session } = call;
      try {
        return await this.leasesOf()!.provided(
          conditions,
          call.signal,
          (signal) => act({ user, signal, session }, true),
        );
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ESTALE) throw thrown;
      }
    }
    await verify();
    return await act(call, false);
  }

  /** Undefined if no name is in doubt, or if the other node cannot check the dentries by their paths. */
  #conditionsFor(dentries: readonly Dentry[], call: RequestContext): Condition[] | undefined {
    const isInDoubt = (dentry: Dentry) =>
      this.#freshRouteTo(dentry, call).wname.length > 0 || this.uncheckedNames(dentry, call).length > 0;
    if (!this.leasesOf() || !dentries.some(isInDoubt)) return undefined;
    const { fid } = this.requester.link.current!.root;
    const conditions: Condition[] = [];
    for (const dentry of new Set(dentries)) {
      const wname = dentry.path();
      if (!wname?.length || wname.length > LOOK_NAMES_MAX || !looksStored(dentry.qid)) return undefined;
      conditions.push({ fid, wname, file: dentry.qid.path });
    }
    return conditions;
  }

  /** Opens the dentry's own file, without its contents. Throws ESTALE if that file is gone. */
  async openSame(
    dentry: Dentry,
    flags: number,
    call: RequestContext,
  ): Promise<Looked & { file: RemoteFile }> {
    const looking = this.#look(this.#routeTo(dentry), { steps: Step.OPEN, flags }, call);
    const looked = await ignoreErrno(["ENOENT", "ENOTDIR"], looking);
    if (looked?.file?.qid.path === dentry.qid.path) return { ...looked, file: looked.file };
    looked?.file?.letGo();
    throw moved(dentry);
  }

  /**
   * Before a change: throws ESTALE if the cache has led to a file that no longer has this path. Otherwise `rm new/log` just after
   * `mv new old` on the other node would remove `old/log`.
   */
  async verify(dentry: Dentry, call: RequestContext): Promise<void> {
    const route = this.#freshRouteTo(dentry, call);
    const looked = route.wname.length > 0 ? await this.#look(route, {}, call) : undefined;
    if (!looked) return;
    const { life, file } = looked;
    if (file?.qid.path !== dentry.qid.path) {
      file?.letGo();
      throw moved(dentry);
    }
    this.requester.dentries().arrived(dentry.parent!, dentry.name, file, { life, file });
    for (let at: Dentry | undefined = dentry; at; at = at.parent) this.#walks.confirm(at);
  }

  /**
   * Throws ESTALE if a kernel may have reached one of the dentries by a name that it no longer has. The kernel then resolves
   * the path again. With "leases", the other node is asked only if a lease is gone, which misses news that are on their way.
   */
  async verifyNames(
    dentries: readonly Dentry[],
    by: "asking" | "leases",
    call: RequestContext,
  ): Promise<void> {
    const detached = dentries.find((dentry) => dentry.isDetached);
    if (detached) throw moved(detached);
    const needsAsking = (dentry: Dentry) =>
      by === "asking" || this.remembered.wasLeased(dentry) && !this.#isLeased(dentry);
    if (!dentries.some(needsAsking)) return;
    const [deepest] = dentries;
    const above = dentries.at(-1)!.parent!;
    const below: string[] = [];
    for (let at = deepest; at !== above && at.parent; at = at.parent) below.unshift(at.name);
    const { from, wname } = this.#routeTo(above);
    const found = await ignoreErrno(
      ["ENOENT", "ENOTDIR"],
      this.#fileAt({ from, wname: [...wname, ...below] }, call),
    );
    found?.letGo();
    if (!found || !this.requester.dentries().identify(deepest, { ...found.qid })) throw moved(deepest);
  }

  /**
   * The file that has the dentry's name now. Unlike a walk, this detaches no dentry: another client may just have got the old one
   * from the cache, and its open can only check a name that is still attached.
   */
  async qidAtName(dentry: Dentry, call: RequestContext): Promise<Qid> {
    if (!dentry.parent) return dentry.qid;
    const { from, wname } = this.#routeTo(dentry.parent);
    return await this.#qidAt({ from, wname: [...wname, dentry.name] }, call);
  }

  /** The same for a path from the root, which follows no directory that was moved. */
  qidAtPath(path: readonly string[], call: RequestContext): Promise<Qid> {
    return this.#qidAt({ from: this.requester.dentries().root, wname: [...path] }, call);
  }

  async #qidAt(route: Route, call: RequestContext): Promise<Qid> {
    const file = await this.#fileAt(route, call);
    if (!file) throw missing();
    file.letGo();
    return file.qid;
  }

  async #fileAt(route: Route, call: RequestContext): Promise<RemoteFile | undefined> {
    const looked = await this.#look(route, {}, call);
    if (looked) return looked.file;
    return await this.requester.by(route.from, call, ({ file }) => file.walk(route.wname, call.signal));
  }

  /** The remembered dentries on the way to a dentry, without those that `open` and `verify` walk again themselves. */
  uncheckedNames(dentry: Dentry, { user }: RequestContext): Dentry[] {
    const dentries = this.remembered.leadingTo(dentry);
    if (user.standing !== "owner" || !this.canLookAt(dentry) || !dentry.path()) return dentries;
    return dentries.slice(dentries.findLastIndex((each) => this.#walks.isDoubtful(each)) + 1);
  }

  /** Gets a fid for a dentry, so that it follows its file from now on. If that fails, the next request on the dentry says why. */
  async bind(dentry: Dentry, { user }: RequestContext): Promise<void> {
    if (this.#hasFid(dentry) || dentry.requests > 0) return;
    const call = { user, signal: this.requester.link.closing };
    await Promise.allSettled([this.requester.once(dentry, call, () => Promise.resolve())]);
  }

  async #look(
    { from, wname }: Route,
    fields: Partial<Body<"Tlook">>,
    call: RequestContext,
  ): Promise<Looked | undefined> {
    if (wname.length > LOOK_NAMES_MAX) return undefined;
    return await this.requester.by(from, call, async ({ life, file: { fid } }) => {
      const leases = this.leasesOf(life);
      if (!leases) return undefined;
      const newfid = life.client.fids.take();
      const reply = await leases.look({ ...fields, fid, newfid, wname }, call.signal);
      const [found] = reply.file;
      return { life, leases, reply, file: found && new RemoteFile(life.client, newfid, { ...found.qid }) };
    });
  }

  /** Starts at the nearest dentry that has a fid, as getting one would take a round trip. */
  #routeTo(dentry: Dentry): Route {
    const wname: string[] = [];
    let from = dentry;
    for (; from.parent && !from.isDetached && !this.#hasFid(from); from = from.parent) {
      wname.unshift(from.name);
    }
    return { from, wname };
  }

  /** Starts above the highest name that was just answered from the cache, so that the other node checks those names. */
  #freshRouteTo(dentry: Dentry, { user }: RequestContext): Route {
    let route: Route = { from: dentry, wname: [] };
    if (user.standing !== "owner") return route;
    if (!this.#hasFid(dentry) && this.#isLeased(dentry)) route = this.#routeTo(dentry);
    const below: string[] = [];
    for (let at = dentry; at.parent && !at.isDetached; at = at.parent) {
      below.unshift(at.name);
      if (!this.#walks.isDoubtful(at)) continue;
      const { from, wname } = this.#routeTo(at.parent);
      route = { from, wname: [...wname, ...below] };
    }
    return route;
  }

  #hasFid(dentry: Dentry): boolean {
    return dentry.bound !== undefined && dentry.bound.life === this.requester.link.current;
  }

  #isUnsteady(dir: Dentry): boolean {
    return isRecent(this.clock, this.#unsteadyMs.get(dir), UNSTEADY_MS);
  }
}

export function isDirectory({ qid }: Dentry): boolean {
  return (qid.type & Qt.DIR) !== 0;
}

function keyOf(dir: Dentry, name: string): string {
  return `${dir.qid.path}/${name}`;
}

function missing(): NineError {
  return withoutStack(Errno.ENOENT, phraseOf(Errno.ENOENT));
}

function moved({ name }: Dentry): NineError {
  return new NineError(
    "ESTALE",
    `${JSON.stringify(name)} has just been moved or replaced on the other node: try again`,
  );
}
