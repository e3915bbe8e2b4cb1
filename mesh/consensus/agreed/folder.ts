import { Buffer } from "node:buffer";
import { errnoOf, type MaybePromise, NineError, type Principal, reasonOf, then } from "../../../9p/mod.ts";
import { type RefusedTexts, Removals, REPLACEMENT_MS } from "../../../lib/saves/mod.ts";
import { blankRefusal, headerRefusal, isBlank, isWithdrawn } from "../../../policies/text/mod.ts";
import { type File, isPolicy, type Unnamed } from "../ledger/mod.ts";
import { adoptRulesFor } from "./adopt_rules.ts";
import { type Agreement, check } from "./agreement.ts";
import { Draft } from "./draft.ts";
import { Dentries, type Dentry } from "./dentries.ts";

/** Of files that are open for writing, each with up to 64 KiB. */
const DRAFTS_MAX = 1024;
const REMOVALS_MAX = 256;
const NEVER = new AbortController().signal;

export interface FolderOptions {
  /** It changes when the node joins or leaves a mesh. */
  agreement(): Agreement;
  isAlone(): boolean;
  /** A change that was shown did not become final. */
  onRefused(path: string, error: NineError): void;
  readonly policyReports: {
    /** Tells of a request that succeeds without its usual effect. */
    warn(path: string, reason: string): void;
    /** Ends the report that a policy is empty. */
    end(path: string): Promise<void>;
  };
  refusedTexts(): Promise<RefusedTexts>;
  /** The last valid text that was final at this name in `policies`, unless its removal is more than a moment ago. */
  lastPolicy(name: string): Uint8Array | undefined;
  /** Throws if the policy does not fit this node's users, tree or mesh. The ledger cannot ask that: all nodes must compute the same state. */
  checkPolicy(name: string, text: Uint8Array): Promise<void>;
}

/** Turns clients' file operations into changes, and reports whether each file is final. */
export class Folder {
  readonly places = new Dentries();
  readonly removals = new Removals<File>(REMOVALS_MAX);
  readonly #options: FolderOptions;
  /** The empty text or header that was last written over a policy, and did not replace the version `base`. */
  readonly #beginnings = new WeakMap<Dentry, { bytes: Buffer; base: string; untilMs: number }>();
  #serial = 0;
  #drafts = 0;

  constructor(options: FolderOptions) {
    this.#options = options;
  }

  get agreement(): Agreement {
    return this.#options.agreement();
  }

  get isAlone(): boolean {
    return this.#options.isAlone();
  }

  childrenOf(dir: Dentry): ReadonlyMap<string, Dentry> {
    this.places.show(this.agreement.replica.provisional);
    return dir.children!;
  }

  fileAt(dentry: Dentry): File | undefined {
    return dentry.isRemoved ? undefined : this.agreement.replica.provisional.get("files", dentry.path);
  }

  /** Throws ENOENT. */
  existing(dentry: Dentry): File {
    const file = this.fileAt(dentry);
    if (!file) throw new NineError("ENOENT", `/agreed/${dentry.path} was removed`);
    return file;
  }

  /** A draft is seen on this node before it is closed, as in a page cache. */
  changedDraft({ draft }: Dentry): Draft | undefined {
    return draft?.state === "changed" ? draft : undefined;
  }

  bytesOf(dentry: Dentry): Uint8Array {
    return this.changedDraft(dentry)?.bytes ?? Buffer.from(this.existing(dentry).data ?? "", "base64");
  }

  /** The root is final where all files are. */
  isFinal(dentry: Dentry): boolean {
    const { provisional, final } = this.agreement.replica;
    if (dentry.path === "") return provisional.since(final.ledger, ["files"]).length === 0;
    return !this.changedDraft(dentry) && this.fileAt(dentry) === final.ledger.get("files", dentry.path);
  }

  /** Throws the errors that close would report too late for most programs. */
  checkWritable(path: string): void {
    check(this.agreement.replica.forbids({ kind: "setattr", id: "", path }));
    if (this.#drafts >= DRAFTS_MAX) {
      throw new NineError("ENFILE", `${DRAFTS_MAX} files of /agreed are being written`);
    }
  }

  /** Writers share a draft, unless one starts the file anew. */
  openDraft(dentry: Dentry, isEmptied: boolean, mode = 0o644): Draft {
    const file = this.fileAt(dentry);
    const isCurrent = dentry.draft?.state === "clean"
      ? dentry.draft.base === file?.stamp
      : this.changedDraft(dentry);
    const draft = dentry.draft = isCurrent && !isEmptied
      ? dentry.draft!
      : new Draft(++this.#serial, mode, file);
    if (isEmptied) {
      draft.resize(0);
      dentry.refusal = undefined;
    } else if (draft.state === "clean") this.#continueBeginning(dentry, draft);
    if (draft.writers++ === 0) this.#drafts++;
    return draft;
  }

  /** A script may write a policy with several opens. Its next lines belong behind its first ones, and not behind the old rules. */
  #continueBeginning(dentry: Dentry, draft: Draft): void {
    const beginning = this.#beginnings.get(dentry);
    if (beginning?.base !== draft.base || performance.now() > beginning.untilMs) return;
    draft.resize(0);
    draft.write(0, beginning.bytes);
  }

  #noteBeginning(dentry: Dentry, { bytes }: Draft, file: File): void {
    const untilMs = performance.now() + REPLACEMENT_MS;
    this.#beginnings.set(dentry, { bytes: Buffer.from(bytes), base: file.stamp, untilMs });
  }

  /** `dropped`: the writer went away without closing the file. */
  async closeDraft(dentry: Dentry, draft: Draft, user: Principal, dropped = false): Promise<void> {
    try {
      // The first half of a policy is often valid, and denies less.
      if (
        dropped && !dentry.isRemoved && draft.state === "changed" && draft.writers === 1 &&
        isPolicy(dentry.path)
      ) {
        draft.state = "failed";
        draft.failure = new NineError("EIO", "The client went away before it closed the policy");
      }
      if (draft.failure) await this.#refuseDraft(dentry, draft, user, draft.failure);
      else await this.save(dentry, user, draft);
    } finally {
      if (--draft.writers === 0) {
        this.#drafts--;
        draft.replacement?.[Symbol.dispose]();
        if (dentry.draft === draft) dentry.draft = undefined;
        if (!dentry.draft && !this.fileAt(dentry)) this.places.drop(dentry);
      }
    }
  }

  /** Saves a draft that has changed. If it is refused, its text is kept and the file stays as it was. */
  async save(dentry: Dentry, user: Principal, draft = dentry.draft): Promise<void> {
    try {
      await this.#submitDraft(dentry, draft, user);
    } catch (thrown) {
      // A draft that was submitted is in the ledger, or still on its way there.
      throw draft?.state === "changed" ? await this.#refuseDraft(dentry, draft, user, thrown) : thrown;
    }
  }

  /** Remembers the file that is about to lose this name, in case a refused text is written there next. */
  noteRemoval(path: string, user: Principal, file: File): void {
    if (!file.data || isPolicy(path) && isBlank(Buffer.from(file.data, "base64"))) return;
    if (isWithdrawn(Buffer.from(file.data, "base64"))) this.removals.forget(path);
    else this.removals.note(path, user, file);
  }

  /** Writes a file again that this user has just removed, because its replacement has failed. Returns whether it did. */
  bringBack(path: string, user: Principal): boolean {
    const old = this.removals.find(path, user) ?? this.#removedPolicy(path);
    const present = this.agreement.replica.provisional.get("files", path);
    if (!old || present && present.data !== "") return false;
    const { data = "", mode, time } = old;
    const isSubmitted = this.#repair({ kind: "write", path, data, mode, time, base: present?.stamp ?? null });
    if (!isSubmitted) return false;
    this.removals.forget(path);
    if (present && present.mode !== mode) this.#repair({ kind: "setattr", path, mode });
    return true;
  }

  /** A policy whose removal is final. Another node may have removed it, or this one before a restart. */
  #removedPolicy(path: string): Pick<File, "data" | "mode" | "time"> | undefined {
    if (!isPolicy(path) || this.agreement.replica.final.ledger.get("files", path)) return undefined;
    const text = this.#options.lastPolicy(path.split("/")[1]);
    return text && { data: Buffer.from(text).toString("base64"), mode: 0o600, time: Date.now() };
  }

  /**
   * To be called before a whole text is put at a path. Throws if that is a policy's name and the text is no policy, which the ledger
   * does not check for a blank text. The old policy then stays, even if it was just removed.
   */
  async admit(path: string, user: Principal, data: string, signal: AbortSignal): Promise<void> {
    if (!isPolicy(path)) return;
    this.checkWritable(path);
    const text = Buffer.from(data, "base64");
    try {
      if (isBlank(text)) {
        if (this.bringBack(path, user)) await this.shown(this.places.root);
        if (this.#hasPolicy(path)) throw blankRefusal(`/agreed/${path}`, true);
        await this.#noteBlank(path, user);
      } else {
        const refusal = this.#headerRefusal(path, text);
        if (refusal) throw refusal;
        await this.#preparePolicy(path, data, signal);
        await this.endReport(path);
      }
    } catch (thrown) {
      throw await this.refuse(path, user, text, thrown);
    }
  }

  /** Throws if a text must not be submitted as this policy. Otherwise puts the rule set in force that it needs. */
  async #preparePolicy(path: string, data: string, signal: AbortSignal): Promise<void> {
    await this.#options.checkPolicy(path.split("/")[1], Buffer.from(data, "base64"));
    await adoptRulesFor(this.agreement, path, data, signal);
  }

  /** Keeps the old file at a path, reports what came in its place, and returns the error for the writer. */
  async refuse(path: string, user: Principal, text: Uint8Array, thrown: unknown): Promise<unknown> {
    // Asked at once: later, the change could look final before it is on disk and in force.
    const restored = this.bringBack(path, user) && this.shown(this.places.root);
    const [error] = await Promise.all([this.#keep(path, user, text, thrown), restored]);
    return error;
  }

  #headerRefusal(path: string, text: Uint8Array): NineError | undefined {
    if (!isPolicy(path)) return undefined;
    return headerRefusal(`/agreed/${path}`, text, this.#options.lastPolicy(path.split("/")[1]));
  }

  #hasPolicy(path: string): boolean {
    const data = this.agreement.replica.provisional.get("files", path)?.data ?? "";
    return !isBlank(Buffer.from(data, "base64"));
  }

  /** Reports a blank text that fails no request, since many clients truncate first, and write by a second open. */
  async #noteBlank(path: string, user: Principal): Promise<void> {
    const hasPolicy = this.#hasPolicy(path);
    const refusal = blankRefusal(`/agreed/${path}`, hasPolicy);
    await this.#keep(path, user, new Uint8Array(), refusal);
    if (hasPolicy) this.#options.policyReports.warn(`/agreed/${path}`, refusal.message);
  }

  /** Ends the report of a blank text, when its path has got a valid one or has lost its file. */
  async endReport(path: string): Promise<void> {
    if (isPolicy(path)) await this.#options.policyReports.end(`/agreed/${path}`);
  }

  /** Keeps a refused text, and returns the error for its writer. */
  async #keep(
    path: string,
    user: Principal,
    text: Uint8Array,
    thrown: unknown,
    isPartial = false,
  ): Promise<unknown> {
    if (text.length === 0 && !isPolicy(path) || isWithdrawn(text)) return thrown;
    const refusedTexts = await this.#options.refusedTexts();
    const save = { user, file: `/agreed/${path}`, isPartial };
    if (isPolicy(path) && isBlank(text)) return refusedTexts.refuseEmpty(save, thrown);
    await this.endReport(path);
    return refusedTexts.refuse(save, text, thrown);
  }

  async #refuseDraft(dentry: Dentry, draft: Draft, user: Principal, thrown: unknown): Promise<unknown> {
    if (draft.isKept) return thrown;
    draft.isKept = true;
    const { path } = dentry;
    const file = this.fileAt(dentry);
    const isBack = !dentry.isRemoved && this.bringBack(path, user);
    if (!isBack && draft.isNew && file?.data === "" && isPolicy(path)) {
      this.#repair({ kind: "remove", path, base: file.stamp });
    }
    return await this.#keep(path, user, draft.arrived ?? draft.bytes, thrown, thrown === draft.failure);
  }

  /** Submits a change that no client has asked for, so that a failure goes to the log. */
  #repair(change: Extract<Unnamed, { path: string }>): boolean {
    try {
      this.submit(this.places.detached(change.path, false), change);
      return true;
    } catch (thrown) {
      this.#options.onRefused(change.path, new NineError(errnoOf(thrown), reasonOf(thrown)));
      return false;
    }
  }

  #submitDraft(
    dentry: Dentry,
    draft: Draft | undefined,
    user: Principal,
    checked?: string,
  ): MaybePromise<void> {
    if (draft?.state !== "changed" || dentry.isRemoved || draft.serial < dentry.submitted) return;
    const file = this.fileAt(dentry);
    const isBlankPolicy = isPolicy(dentry.path) && isBlank(draft.bytes);
    const onlyHeader = this.#headerRefusal(dentry.path, draft.bytes);
    if (file && (isBlankPolicy || onlyHeader)) this.#noteBeginning(dentry, draft, file);
    if (onlyHeader) throw onlyHeader;
    // A command that fails after `>` must not lift a policy in the whole mesh.
    if (isBlankPolicy && file) return this.#noteBlank(dentry.path, user);
    const data = draft.bytes.toString("base64");
    // The draft may change during the check, and is then checked again.
    if (isPolicy(dentry.path) && !isBlankPolicy && data !== checked) {
      return this.#preparePolicy(dentry.path, data, NEVER).then(() =>
        this.#submitDraft(dentry, draft, user, data)
      );
    }
    // Among the writers of one node the last one wins, as on any disk.
    const base = file?.by === this.agreement.host.identity.key ? file.stamp : draft.base;
    const { mode, time } = draft;
    this.submit(dentry, { kind: "write", path: dentry.path, data, mode, time, base });
    if (data !== "") this.removals.forget(dentry.path);
    draft.state = "clean";
    draft.base = dentry.pending!.change.id;
    const isFirstSave = draft.isNew && dentry.submitted < draft.serial;
    dentry.submitted = draft.serial;
    if (!isPolicy(dentry.path)) return this.shown(dentry);
    // A write keeps the mode of the file that it finds, which may be a removed policy that has come back.
    if (isFirstSave && file && file.mode !== mode) this.#repair({ kind: "setattr", path: dentry.path, mode });
    return then(
      this.shown(dentry),
      () => isBlankPolicy ? this.#noteBlank(dentry.path, user) : this.endReport(dentry.path),
    );
  }

  /** The next fsync of `dentry` tells if the change is refused. */
  submit(dentry: Dentry, change: Extract<Unnamed, { path: string }>): void {
    const pending = dentry.pending = this.agreement.submit(change);
    pending.outcome.then(({ refusal }) => {
      if (dentry.pending === pending) dentry.pending = undefined;
      if (!refusal) return;
      dentry.refusal = refusal;
      this.#options.onRefused(change.path, new NineError(refusal.code, refusal.reason));
    });
  }

  /** When a change may be answered: at once in a mesh, and when it is final on a node without one. */
  shown(dentry: Dentry): MaybePromise<void> {
    if (this.#options.isAlone()) return this.sync(dentry, NEVER);
  }

  /** Submits a change when there is room for it. */
  change(dentry: Dentry, signal: AbortSignal, submit: () => void): MaybePromise<void> {
    return then(this.agreement.room(signal), () => {
      submit();
      return this.shown(dentry);
    });
  }

  /** Resolves when what is shown of the file is final; for a directory, of all files. */
  async sync(dentry: Dentry, signal: AbortSignal): Promise<void> {
    const { agreement } = this;
    if (dentry.pending && !dentry.isDirectory) await agreement.outcomeOf(dentry.pending, signal);
    else if (dentry.pending || !this.isFinal(dentry.isDirectory ? this.places.root : dentry)) {
      await agreement.decide({ kind: "mark" }, signal);
    }
    const { refusal } = dentry;
    dentry.refusal = undefined;
    check(refusal);
  }
}
