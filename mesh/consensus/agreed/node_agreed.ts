import { Buffer } from "node:buffer";
import { Errno, errnoOf, type FileServer, NineError, type Principal, type User } from "../../../9p/mod.ts";
import { isClaim, isPolicy, type Lease, Ledger, type Refusal, type Unnamed } from "../ledger/mod.ts";
import type { Signer } from "../../membership/mod.ts";
import { type DrawnBlock, type Host, Replica } from "../protocol/mod.ts";
import { agreedJournal, isJournalUsed, keptLeaseEnds, type LeaseEnd } from "../../home/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import type { RefusedTexts } from "../../../lib/saves/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { Agreement, type Final } from "./agreement.ts";
import { type AgreedConflict, conflictsIn, isConflictPath } from "./conflicts.ts";
import { EndedLeases } from "./ended_leases.ts";
import { agreedFiles } from "./files.ts";
import { Folder, type FolderOptions } from "./folder.ts";
import type { Handover } from "./handover.ts";
import { aloneHost, meshHost } from "./hosts.ts";
import { Journal } from "./journal.ts";
import { Links } from "./links.ts";
import type { Deed } from "./rpc.ts";
import { addVoter, removeVoter, resetVoters, type VotersStatus, votersStatus } from "./voters.ts";

export interface FileEvent {
  readonly event: "create" | "write" | "remove";
  readonly path: string;
  readonly user: Principal;
}

export interface NodeAgreedOptions {
  readonly home: string;
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  /** Gets all that is final at the names of policies, at the start and whenever one changes. A directory has no bytes. */
  onPolicies(files: ReadonlyMap<string, Uint8Array>): Promise<void>;
  lastPolicy: FolderOptions["lastPolicy"];
  checkPolicy: FolderOptions["checkPolicy"];
  readonly policyReports: FolderOptions["policyReports"];
  /** Gets the changes of a mesh's files as they become final. */
  onChanged(events: readonly FileEvent[]): void;
  /** Gets what requests to `.rpc` do, as the tree sees only that file. */
  onDeed(deed: Deed, user: User): void;
  onError(thrown: unknown, path?: string): void;
  refusedTexts(): Promise<RefusedTexts>;
  handover(): Promise<Handover>;
}

/** `/agreed` of a node, which stays in the tree when the node joins or leaves a mesh. */
export class NodeAgreed {
  readonly server: FileServer<object>;
  /** The final state has changed. */
  readonly progressed: Subscribers = new Subscribers();
  readonly #options: NodeAgreedOptions;
  #agreement: Agreement | undefined;
  #links: Links | undefined;
  /** The last final state that was reported to the node. */
  #told = Ledger.EMPTY;
  #ended = new EndedLeases();
  /** The paths in `#told` that have the name of a conflict file. */
  readonly #conflictPaths = new Set<string>();

  /** `open` has to follow. */
  constructor(options: NodeAgreedOptions) {
    this.#options = options;
    const folder = new Folder({
      agreement: () => this.#agreement!,
      isAlone: () => this.#links === undefined,
      refusedTexts: options.refusedTexts,
      lastPolicy: options.lastPolicy,
      checkPolicy: options.checkPolicy,
      policyReports: options.policyReports,
      onRefused: (path, error) => options.onError(error, `/agreed/${path}`),
    });
    this.server = agreedFiles(folder, options.owned, (deed, user) => {
      options.onDeed(deed, user);
      const { action: event, path, reason } = deed;
      // In a mesh, each change is told when it is final.
      if (this.#links || reason || event !== "create" && event !== "write") return;
      options.onChanged([{ event, path, user: user.name }]);
    }, options.handover) as FileServer<object>;
  }

  /** Undefined without a mesh. */
  get links(): Links | undefined {
    return this.#links;
  }

  /** Shows the mesh's folder from now on, or the node's own. */
  async open(mesh: RunningMesh | undefined): Promise<void> {
    const { home, onError } = this.#options;
    await this.close();
    const host = mesh ? meshHost(mesh.kept) : aloneHost();
    const { journal, replica, isFresh } = await this.#read(host, agreedJournal(home, mesh?.kept.key));
    const brought = mesh && isFresh ? await this.#ownState(mesh.kept.self!.name) : undefined;
    const agreement: Agreement = new Agreement({
      host,
      replica,
      journal,
      onError,
      send: (output) => links?.send(output),
      onProgress: (final) => this.#tell(final),
    });
    const links = mesh && new Links(mesh, agreement, onError);
    this.#agreement = agreement;
    this.#links = links;
    this.#ended = new EndedLeases();
    if (brought) resetVoters(agreement, mesh!.kept, undefined, brought);
    this.membershipChanged();
    if (isJournalUsed(journal.path)) agreement.stir();
    await this.#tell(replica.final);
    if (replica.final.ledger.size("leases") > 0) this.#reportEnds();
  }

  membershipChanged(): void {
    this.#agreement?.replica.membershipChanged();
    this.#links?.renew();
  }

  /** The final state. */
  get ledger(): Ledger {
    return this.#agreement!.replica.final.ledger;
  }

  /** The state with the changes that are not final yet. */
  get provisional(): Ledger {
    return this.#agreement!.replica.provisional;
  }

  /** No lease of this name has ended with a higher fence. */
  endedFenceMax(name: string): number {
    return this.#ended.fenceMax(name);
  }

  /** This node's key among the ledger's members. */
  get member(): string {
    return this.#agreement!.host.identity.key;
  }

  /** The writes that lost against another node's, and were moved aside. */
  get conflicts(): AgreedConflict[] {
    return conflictsIn(this.#told, this.#conflictPaths, this.member);
  }

  /** Makes a change as this node, and waits until it is final. */
  async decide(change: Unnamed, signal: AbortSignal): Promise<void> {
    await this.#agreement!.decide(change, signal);
  }

  /** Makes a change as this node, without waiting. Resolves with the reason if it is refused in the end. */
  submit(change: Unnamed): Promise<Refusal | undefined> {
    return this.#agreement!.submit(change).outcome.then(({ refusal }) => refusal);
  }

  get voters(): VotersStatus {
    return votersStatus(this.#agreement!, this.#mesh.kept);
  }

  get blocks(): DrawnBlock[] {
    return this.#agreement!.replica.blocks.map((block) => ({
      ...block,
      author: this.#mesh.nameOf(block.author),
    }));
  }

  addVoter(name: string, signal: AbortSignal): Promise<void> {
    return addVoter(this.#agreement!, this.#mesh.kept.named(name).key, name, signal);
  }

  removeVoter(name: string, signal: AbortSignal): Promise<void> {
    return removeVoter(this.#agreement!, name, signal);
  }

  async resetVoters(signer: Signer | undefined, signal: AbortSignal): Promise<void> {
    resetVoters(this.#agreement!, this.#mesh.kept, signer);
    await this.#agreement!.decide({ kind: "mark" }, signal);
  }

  async close(): Promise<void> {
    this.#links?.close();
    this.#links = undefined;
    await this.#agreement?.close();
  }

  get #mesh(): RunningMesh {
    if (!this.#links) throw new NineError("ENOENT", "This node is in no mesh");
    return this.#links.mesh;
  }

  async #read(host: Host, path: string) {
    const journal = new Journal(path);
    const { entries, isFresh, damage } = await journal.read();
    if (damage) this.#options.onError(new NineError("EIO", damage));
    if (isFresh) entries.push({ kind: "key", secret: host.newSecret(), beganEra: true });
    return { journal, isFresh, replica: new Replica(host, entries) };
  }

  /** The state of a founder's folder before its mesh. The mesh starts with it. */
  async #ownState(name: string): Promise<Final | undefined> {
    const path = agreedJournal(this.#options.home);
    if (!isJournalUsed(path)) return undefined;
    const { journal, replica: { final } } = await this.#read(aloneHost(), path);
    journal.close();
    const ledger = final.ledger.withRows(Ledger.EMPTY.since(final.ledger, ["operations"]));
    return { ...final, ledger: ledger.with("members", final.era.voter, { name, role: "removed" }) };
  }

  /** Reports the ends of locks and jobs that their commands left in the home while this node did not answer. */
  #reportEnds(): void {
    const { home, onError } = this.#options;
    try {
      for (const { read, remove } of keptLeaseEnds(home)) {
        Promise.try(() => this.#release(read())).then(remove, (thrown) => {
          onError(thrown);
          if (thrown instanceof SyntaxError || errnoOf(thrown) === Errno.EINVAL) remove();
        }).catch(onError);
      }
    } catch (thrown) {
      onError(thrown);
    }
  }

  async #release(end: LeaseEnd): Promise<void> {
    const isHeld = () => this.ledger.get("leases", end.name)?.holder === end.holder;
    if (typeof end.name === "string" && !isClaim(end.name) && this.#links && isHeld()) {
      const handover = await this.#options.handover();
      while (handover.isNeeded() && isHeld() && (await handover.finish(end)).state === "waiting");
      handover.writeNote(end);
    }
    await this.submit({ ...end, kind: "release" });
  }

  #tell({ ledger }: Final): Promise<void> | undefined {
    const { owned, onChanged, onPolicies, onError } = this.#options;
    const before = this.#told;
    this.#told = ledger;
    this.#ended.note(ledger);
    if (ledger !== before) this.progressed.emit();
    const isLostHere = (lease: Lease | null) =>
      lease?.state === "lost" && lease.by === this.#agreement!.host.identity.key;
    // The node may have been paused, or starting, when the job ended.
    if (
      before !== Ledger.EMPTY &&
      ledger.since(before, ["leases"]).some(([, , lease]) => isLostHere(lease as Lease | null))
    ) {
      this.#reportEnds();
    }
    const paths = ledger.since(before, ["files"]).map(([, path]) => path);
    for (const path of paths.filter(isConflictPath)) {
      if (ledger.get("files", path)?.data === undefined) this.#conflictPaths.delete(path);
      else this.#conflictPaths.add(path);
    }
    const events = paths.flatMap((path): FileEvent[] => {
      const old = before.get("files", path);
      const file = ledger.get("files", path);
      if (old?.stamp === file?.stamp) return [];
      const user = file ? `node:${ledger.nameOf(file.by)}` : owned.uid;
      return [{ event: !file ? "remove" : old ? "write" : "create", path: `/agreed/${path}`, user }];
    });
    if (events.length > 0 && this.#links && before !== Ledger.EMPTY) onChanged(events);
    if (before !== Ledger.EMPTY && !paths.some(isPolicy)) return undefined;
    const texts = new Map<string, Uint8Array>();
    for (const [path, { data = "" }] of ledger.all("files")) {
      if (isPolicy(path)) texts.set(path.split("/")[1], Buffer.from(data, "base64"));
    }
    return onPolicies(texts).catch(onError);
  }
}
