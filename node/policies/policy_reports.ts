import type { RefusedTexts } from "../../lib/saves/mod.ts";
import { reasonOf } from "../../os/mod.ts";

/** Tells the node's owner about policies, in the error log and among the refused saves that `lux9 status` lists. */
export class PolicyReports {
  constructor(
    readonly owner: string,
    readonly refusedTexts: () => Promise<RefusedTexts>,
    readonly warn: (path: string, reason: string) => void,
  ) {}

  /** Reports that a file holds no valid policy, until `end` is called for it. */
  async stand(file: string, problem: unknown): Promise<void> {
    this.warn(file, reasonOf(problem));
    await this.#change(file, (texts) => texts.refuseEmpty({ user: this.owner, file }, problem));
  }

  end(file: string): Promise<void> {
    return this.#change(file, (texts) => texts.forgetEmpty(file));
  }

  /** Damage among the refused texts must keep neither the node from starting nor a policy from being changed. */
  async #change(file: string, change: (texts: RefusedTexts) => Promise<unknown>): Promise<void> {
    try {
      await change(await this.refusedTexts());
    } catch (thrown) {
      this.warn(file, `The status of ${file} may be out of date: ${reasonOf(thrown)}`);
    }
  }
}
