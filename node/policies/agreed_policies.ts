import { Serial } from "../../lib/async/serial.ts";
import type { NodePolicies } from "./node_policies.ts";
import { NineError } from "../../os/mod.ts";
import { isBlank } from "../../policies/text/mod.ts";
import { AcceptedTexts } from "./accepted_texts.ts";
import type { PolicyReports } from "./policy_reports.ts";

/**
 * Puts the final files of `/agreed/policies` in force. The ledger refuses broken texts, but takes an empty file or a directory, and
 * its stored history may have one in the place of a policy. This node then keeps to the last valid text that it has seen there.
 */
export class AgreedPolicies {
  readonly accepted: AcceptedTexts;
  readonly #updating = new Serial();
  /** The names that hold no policy, and have been reported. */
  readonly #reported = new Set<string>();
  #isFirstUpdate = true;

  constructor(folder: string, readonly policies: NodePolicies, readonly reports: PolicyReports) {
    this.accepted = new AcceptedTexts(folder, (name, reason) => reports.warn(pathOf(name), reason));
  }

  /** `files` has everything that is final at the name of a policy. A directory has no bytes. */
  update(files: ReadonlyMap<string, Uint8Array>): Promise<void> {
    return this.#updating.run(async () => {
      const { accepted } = this;
      const texts = new Map<string, Uint8Array>();
      for (const [name, found] of files) {
        const text = isBlank(found) ? accepted.last(name) : found;
        if (text) texts.set(name, text);
      }
      const removed = accepted.names.filter((name) => !texts.has(name));
      const removedBeforeStart = this.#isFirstUpdate
        ? [...accepted.removedBeforeStart, ...removed.map((name) => [name, accepted.last(name)!] as const)]
        : [];
      await this.policies.setAgreed(texts, new Map(removedBeforeStart));
      for (const [name, text] of texts) await accepted.accept(name, text);
      for (const name of removed) await accepted.remove(name);
      await this.#report(files, texts);
      this.#isFirstUpdate = false;
    });
  }

  async #report(
    files: ReadonlyMap<string, Uint8Array>,
    inForce: ReadonlyMap<string, unknown>,
  ): Promise<void> {
    const blank = new Set(files.keys().filter((name) => isBlank(files.get(name)!)));
    for (const name of this.#reported.difference(blank)) {
      this.#reported.delete(name);
      await this.reports.end(pathOf(name));
    }
    for (const name of blank.difference(this.#reported)) {
      // Every new policy is empty for a moment. If it stays so, the node that wrote it says that.
      if (!inForce.has(name) && !this.#isFirstUpdate) continue;
      this.#reported.add(name);
      const outcome = inForce.has(name)
        ? "Only nodes that knew its last text enforce that"
        : "It has no rules";
      const reason = `It is an empty file or a directory. ${outcome}: write the policy again, or remove it`;
      await this.reports.stand(pathOf(name), new NineError("EINVAL", reason));
    }
  }
}

function pathOf(name: string): string {
  return `/agreed/policies/${name}`;
}
