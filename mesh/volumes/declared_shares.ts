import { Serial } from "../../lib/async/serial.ts";
import { reasonOf } from "../../os/mod.ts";
import type { AttestationLevel, Member, SharedVolume } from "../member/mod.ts";

interface Share {
  readonly volume: string;
  readonly with?: readonly string[];
  readonly readOnly?: boolean;
  readonly require?: AttestationLevel;
}

interface Options {
  members(): readonly Member[];
  /** The share of a local volume. */
  shareOf(volume: string): SharedVolume | undefined;
  share(share: Share): Promise<void>;
}

/**
 * The key `shares` of lux9.yaml. A node of `with` is added when it joins. An entry is applied once for each set of such nodes,
 * so two nodes with different entries do not take turns for ever.
 */
export class DeclaredShares {
  readonly #options: Options;
  #declared = new Map<string, { share: Share; appliedFor?: string; reason?: string }>();
  readonly #turn = new Serial();

  constructor(options: Options) {
    this.#options = options;
  }

  get waiting(): { volume: string; reason: string }[] {
    return [...this.#declared.values()].flatMap(({ share: { volume }, reason }) =>
      reason ? [{ volume, reason }] : []
    );
  }

  set(shares: readonly Share[]): void {
    this.#declared = new Map(shares.map((share) => {
      const key = JSON.stringify(share);
      return [key, this.#declared.get(key) ?? { share }];
    }));
    this.retry();
  }

  retry(): void {
    if (this.#declared.size === 0) return;
    this.#turn.run(async () => {
      for (const [key, entry] of this.#declared) {
        const { share } = entry;
        const nodes = share.with && this.#options.members().filter(({ name }) => share.with!.includes(name));
        const names = nodes?.map(({ name }) => name);
        if (entry.appliedFor === String(names) || !this.#declared.has(key)) continue;
        try {
          if (!this.#isInForce(share, nodes)) await this.#options.share({ ...share, with: names });
          const missing = share.with?.filter((name) => !names!.includes(name)).join(", ");
          [entry.appliedFor, entry.reason] = [String(names), missing && `the mesh has no member ${missing}`];
        } catch (thrown) {
          entry.reason = reasonOf(thrown);
        }
      }
    });
  }

  #isInForce({ volume, readOnly = false, require }: Share, nodes: readonly Member[] | undefined): boolean {
    const now = this.#options.shareOf(volume);
    if (now === undefined || now.isReadOnly !== readOnly || now.require !== require) return false;
    const others = (keys?: Iterable<string>) =>
      keys && [...keys].filter((key) => key !== now.sharer).sort().join();
    return others(now.with) === others(nodes?.map(({ key }) => key));
  }
}
