import { Buffer } from "node:buffer";
import { type MaybePromise, NineError, then } from "../../../9p/mod.ts";
import { type File, isPolicy, type Unnamed } from "../ledger/mod.ts";
import { adoptRulesFor } from "./adopt_rules.ts";
import { type Agreement, check } from "./agreement.ts";
import { Draft } from "./draft.ts";
import { type Place, Places } from "./places.ts";

/** Of files that are open for writing, each with up to 64 KiB. */
const DRAFTS_MAX = 1024;
const NEVER = new AbortController().signal;

export interface FolderOptions {
  /** It changes when the node joins or leaves a mesh. */
  agreement(): Agreement;
  isAlone(): boolean;
  /** A change that was shown did not become final. */
  onRefused(path: string, error: NineError): void;
}

/** Turns clients' file operations into changes, and reports whether each file is final. */
export class Folder {
  readonly places = new Places();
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

  childrenOf(dir: Place): ReadonlyMap<string, Place> {
    this.places.show(this.agreement.replica.provisional);
    return dir.children!;
  }

  fileAt(place: Place): File | undefined {
    return place.isRemoved ? undefined : this.agreement.replica.provisional.get("files", place.path);
  }

  /** Throws ENOENT. */
  existing(place: Place): File {
    const file = this.fileAt(place);
    if (!file) throw new NineError("ENOENT", `/agreed/${place.path} was removed`);
    return file;
  }

  /** A draft is seen on this node before it is closed, as in a page cache. */
  changedDraft({ draft }: Place): Draft | undefined {
    return draft?.state === "changed" ? draft : undefined;
  }

  bytesOf(place: Place): Uint8Array {
    return this.changedDraft(place)?.bytes ?? Buffer.from(this.existing(place).data ?? "", "base64");
  }

  /** The root is final where all files are. */
  isFinal(place: Place): boolean {
    const { provisional, final } = this.agreement.replica;
    if (place.path === "") return provisional.since(final.ledger, ["files"]).length === 0;
    return !this.changedDraft(place) && this.fileAt(place) === final.ledger.get("files", place.path);
  }

  /** Throws the errors that close would report too late for most programs. */
  checkWritable(path: string): void {
    check(this.agreement.replica.forbids({ kind: "setattr", id: "", path }));
    if (this.#drafts >= DRAFTS_MAX) {
      throw new NineError("ENFILE", `${DRAFTS_MAX} files of /agreed are being written`);
    }
  }

  /** Writers share a draft, unless one starts the file anew. */
  openDraft(place: Place, isEmptied: boolean, mode = 0o644): Draft {
    const file = this.fileAt(place);
    const isCurrent = place.draft?.state === "clean"
      ? place.draft.base === file?.stamp
      : this.changedDraft(place);
    const draft = place.draft = isCurrent && !isEmptied
      ? place.draft!
      : new Draft(++this.#serial, mode, file);
    if (isEmptied) {
      draft.resize(0);
      place.refusal = undefined;
    }
    if (draft.writers++ === 0) this.#drafts++;
    return draft;
  }

  async closeDraft(place: Place, draft: Draft): Promise<void> {
    try {
      await this.saveDraft(place, draft);
    } finally {
      if (--draft.writers === 0) {
        this.#drafts--;
        if (place.draft === draft) place.draft = undefined;
        if (!place.draft && !this.fileAt(place)) this.places.drop(place);
      }
    }
  }

  saveDraft(place: Place, draft = place.draft, isRetry = false): MaybePromise<void> {
    if (draft?.state !== "changed" || place.isRemoved || draft.serial < place.submitted) return;
    const file = this.fileAt(place);
    // A command that fails after `>` must not lift a policy in the whole mesh.
    if (file && draft.bytes.length === 0 && isPolicy(place.path)) return;
    const data = draft.bytes.toString("base64");
    const adopting = !isRetry && adoptRulesFor(this.agreement, place.path, data, NEVER);
    if (adopting) return adopting.then(() => this.saveDraft(place, draft, true));
    // Among the writers of one node the last one wins, as on any disk.
    const base = file?.by === this.agreement.host.identity.key ? file.stamp : draft.base;
    const { mode, time } = draft;
    this.submit(place, { kind: "write", path: place.path, data, mode, time, base });
    draft.state = "clean";
    draft.base = place.pending!.change.id;
    place.submitted = draft.serial;
    return this.shown(place);
  }

  /** The next fsync of `place` tells if the change is refused. */
  submit(place: Place, change: Extract<Unnamed, { path: string }>): void {
    const pending = place.pending = this.agreement.submit(change);
    pending.outcome.then(({ refusal }) => {
      if (place.pending === pending) place.pending = undefined;
      if (!refusal) return;
      place.refusal = refusal;
      this.#options.onRefused(change.path, new NineError(refusal.code, refusal.reason));
    });
  }

  /** When a change may be answered: at once in a mesh, and when it is final on a node without one. */
  shown(place: Place): MaybePromise<void> {
    if (this.#options.isAlone()) return this.sync(place, NEVER);
  }

  /** Submits a change when there is room for it. */
  change(place: Place, signal: AbortSignal, submit: () => void): MaybePromise<void> {
    return then(this.agreement.room(signal), () => {
      submit();
      return this.shown(place);
    });
  }

  /** Resolves when what is shown of the file is final; for a directory, of all files. */
  async sync(place: Place, signal: AbortSignal): Promise<void> {
    const { agreement } = this;
    if (place.pending && !place.isDirectory) await agreement.outcomeOf(place.pending, signal);
    else if (place.pending || !this.isFinal(place.isDirectory ? this.places.root : place)) {
      await agreement.decide({ kind: "mark" }, signal);
    }
    const { refusal } = place;
    place.refusal = undefined;
    check(refusal);
  }
}
