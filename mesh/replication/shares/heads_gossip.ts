import { reasonOf } from "../../../9p/mod.ts";
import { type Heads, SealedHeads } from "../anti_entropy/mod.ts";
import type { Key, OperationId } from "../../membership/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import type { Verdict } from "../../network/connections/mod.ts";

/** One topic serves all volumes: the subscribers of a topic are known to all. */
const TOPIC = "heads";
/** The shortest interval between two messages about one volume. */
const PUBLISH_MS = 1000;

export interface HeadsGossipOptions {
  readonly mesh: Pick<RunningMesh, "gossip"> & {
    readonly kept: Pick<RunningMesh["kept"], "secret" | "key" | "members" | "membership">;
  };
  /** The holders that may read this node's heads of a share now. */
  recipientsOf(share: OperationId): readonly Key[];
  onHeads(author: Key, heads: Heads): void;
  onError(reason: string): void;
}

/** Publishes the heads after this node's changes, and passes on those of other members. */
export class HeadsGossip implements Disposable {
  readonly #options: HeadsGossipOptions;
  readonly #unsubscribe: () => void;
  /** The shares that were published within `PUBLISH_MS`, with the heads that have come since. */
  readonly #recent = new Map<OperationId, { readonly timer: ReturnType<typeof setTimeout>; has?: string }>();
  #sealedHeads: SealedHeads | undefined;

  constructor(options: HeadsGossipOptions) {
    this.#options = options;
    this.#unsubscribe = options.mesh.gossip.subscribe(TOPIC, {
      validate: (message) => this.#validate(message),
      admits: (key) => this.#takesPart(key),
    });
  }

  publish(heads: Heads): void {
    const { share, has } = heads;
    const recent = this.#recent.get(share);
    if (recent !== undefined) {
      recent.has = has;
      return;
    }
    const timer = setTimeout(() => {
      const { has } = this.#recent.get(share)!;
      this.#recent.delete(share);
      if (has !== undefined) this.publish({ share, has });
    }, PUBLISH_MS).unref();
    this.#recent.set(share, { timer });
    // The exchanges with the neighbours begin first.
    setTimeout(() => this.#send(heads).catch((thrown) => this.#options.onError(reasonOf(thrown))), 0);
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    for (const { timer } of this.#recent.values()) clearTimeout(timer);
  }

  get #sealed(): SealedHeads {
    const { secret, membership } = this.#options.mesh.kept;
    return this.#sealedHeads ??= new SealedHeads(secret, membership.id);
  }

  async #send(heads: Heads): Promise<void> {
    const { mesh: { gossip, kept }, recipientsOf } = this.#options;
    const recipients = recipientsOf(heads.share);
    if (recipients.length === 0) return;
    gossip.publish(TOPIC, await this.#sealed.seal(heads, recipients, kept.members.length - 1));
  }

  /** The verdict is the same on every member, and comes before the message is opened, or it would show who can read it. */
  #validate(message: Uint8Array): Verdict {
    if (this.#sealed.isLater(message)) return "ignore";
    const author = this.#sealed.authorOf(message);
    if (author === undefined) return "reject";
    // The neighbour may know of a new member, or not yet of a removal.
    if (!this.#takesPart(author)) return "ignore";
    setTimeout(() => {
      const heads = this.#sealed.open(message, author);
      if (heads !== undefined) this.#options.onHeads(author, heads);
    }, 0);
    return "accept";
  }

  #takesPart(key: Key): boolean {
    const member = this.#options.mesh.kept.membership.members.get(key);
    return member !== undefined && !member.removed && (member.role !== "relay" || member.only !== undefined);
  }
}
