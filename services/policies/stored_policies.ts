import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { isPresent, syncFile } from "../../os/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { isPolicyName, parsePolicy } from "../../policies/text/mod.ts";
import type { Adviser } from "./adviser.ts";
import type { NodePolicies, PolicyFiles } from "../../node/policies/node_policies.ts";
import { listDirectory } from "../../os/libc/mod.ts";

const RULES_MAX = 10_000;

/** The local policy files in the home. A change is checked, then stored, then put in force. One change at a time. */
export class StoredPolicies {
  readonly texts = new Map<string, Uint8Array>();

  /** Puts the folder's files in force. EINVAL if one was spoilt by hand: serving without it would open what it closes. */
  constructor(readonly folder: string, readonly policies: NodePolicies, readonly adviser: Adviser) {
    try {
      for (const name of isPresent(folder) ? listDirectory(folder).filter(isPolicyName) : []) {
        this.texts.set(name, Deno.readFileSync(join(folder, name)));
      }
      policies.setLocal(
        new Map([...this.texts].map(([name, text]) => [name, parsePolicy(`/policies/${name}`, text)])),
      );
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}\nCorrect or remove the file in ${folder}`);
    }
  }

  /** Writes a file, which was called `from` if it is renamed. EINVAL for a bad text or a broken expectation. */
  async write(name: string, text: Uint8Array, from?: string): Promise<void> {
    const file = parsePolicy(`/policies/${name}`, text);
    const files = new Map(this.policies.local);
    if (from !== undefined) files.delete(from);
    this.#check(files.set(name, file));
    await new RightsReserve(dirname(this.folder)).replace(join(this.folder, name), text);
    this.texts.set(name, text);
    if (from !== undefined) await this.#delete(from);
    this.policies.setLocal(files);
    await this.policies.written.emitAndWait(file.rules);
  }

  async remove(name: string): Promise<void> {
    const files = new Map(this.policies.local);
    if (!files.delete(name)) return;
    this.#check(files);
    await this.#delete(name);
    this.policies.setLocal(files);
  }

  #check(files: PolicyFiles): void {
    const count = [...files.values()].reduce((sum, { rules }) => sum + rules.length, 0);
    if (count > RULES_MAX) {
      throw new NineError("EFBIG", `/policies would have ${count} rules; the limit is ${RULES_MAX}`);
    }
    const broken = this.adviser.brokenBy(files);
    if (broken.length > 0) throw new NineError("EINVAL", broken.join("\n"));
  }

  async #delete(name: string): Promise<void> {
    if (!this.texts.has(name)) return;
    await rm(join(this.folder, name), { force: true });
    await syncFile(this.folder);
    this.texts.delete(name);
  }
}
