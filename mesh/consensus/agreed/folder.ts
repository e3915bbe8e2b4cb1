import { Buffer } from "node:buffer";
import { errnoOf, type MaybePromise, NineError, type Principal, reasonOf, then } from "../../../9p/mod.ts";
import { type RefusedTexts, Removals } from "../../../lib/saves/mod.ts";
import { isWithdrawn } from "../../../policies/text/mod.ts";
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
  refusedTexts(): Promise<RefusedTexts>;
}

/** Turns clients' file operations into changes, and reports whether each file is final. */
export class Folder {
  readonly places = new Dentries();
  readonly removals = new Removals<File>(REMOVALS_MAX);
  readonly #options: FolderOptions;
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
    }
    if (draft.writers++ === 0) this.#drafts++;
    return draft;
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
      await this.#submitDraft(dentry, draft);
    } catch (thrown) {
      // A draft that was submitted is in the ledger, or still on its way there.
      throw draft?.state === "changed" ? await this.#refuseDraft(dentry, draft, user, thrown) : thrown;
    }
  }

  /** Remembers the file that is about to lose this name, in case a refused text is written there next. */
  noteRemoval(path: string, user: Principal, file: File): void {
    if (!file.data) return;
    if (isWithdrawn(Buffer.from(file.data, "base64"))) this.removals.forget(path);
    else this.removals.note(path, user, file);
  }

  /** Writes a file again that this user has just removed, because its replacement has failed. Returns whether it did. */
  bringBack(path: string, user: Principal): boolean {
    const old = this.removals.find(path, user);
    const present = this.agreement.replica.provisional.get("files", path);
    if (!old || present && present.data !== "") return false;
    const { data = "", mode, time } = old;
    const isSubmitted = this.#repair({ kind: "write", path, data, mode, time, base: present?.stamp ?? null });
    if (!isSubmitted) return false;
    this.removals.forget(path);
    if (present && present.mode !== mode) this.#repair({ kind: "setattr", path, mode });
    return true;
  }

  /** Keeps a refused text, and returns the error for its writer. */
  async keep(
    path: string,
    user: Principal,
    text: Uint8Array,
    thrown: unknown,
    isPartial = false,
  ): Promise<unknown> {
    if (text.length === 0 || isWithdrawn(text)) return thrown;
    return (await this.#options.refusedTexts()).refuse(
      { user, file: `/agreed/${path}`, isPartial },
      text,
      thrown,
    );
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
    return await this.keep(path, user, draft.arrived ?? draft.bytes, thrown, thrown === draft.failure);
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

  #submitDraft(dentry: Dentry, draft: Draft | undefined, isRetry = false): MaybePromise<void> {
    if (draft?.state !== "changed" || dentry.isRemoved || draft.serial < dentry.submitted) return;
    const file = this.fileAt(dentry);
    // A command that fails after `>` must not lift a policy in the whole mesh.
    if (file && draft.bytes.length === 0 && isPolicy(dentry.path)) return;
    const data = draft.bytes.toString("base64");
    const adopting = !isRetry && adoptRulesFor(this.agreement, dentry.path, data, NEVER);
    if (adopting) return adopting.then(() => this.#submitDraft(dentry, draft, true));
    // Among the writers of one node the last one wins, as on any disk.
    const base = file?.by === this.agreement.host.identity.key ? file.stamp : draft.base;
    const { mode, time } = draft;
    this.submit(dentry, { kind: "write", path: dentry.path, data, mode, time, base });
    if (data !== "") this.removals.forget(dentry.path);
    draft.state = "clean";
    draft.base = dentry.pending!.change.id;
    dentry.submitted = draft.serial;
    return this.shown(dentry);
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
