import { join } from "node:path";
import { parseDocument, stringify, type YAMLMap } from "yaml";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { errnoOf, isPresent, NineError, reasonOf } from "../../os/mod.ts";
import { configFileOf, readConfigText } from "./schema/config_file.ts";
import { withSection } from "./edits/list.ts";
import { listDirectory } from "../../os/libc/mod.ts";

const RETRY_MS = 2000;

/**
 * Withdrawn rights that a file of the home would still bring back: `lux9.yaml` at a restart, or `versions/VERSION.yaml` when
 * an update goes back. The node edits the latter itself, since its keeper may be of an older release.
 */
export class Withdrawals {
  /** The edits that `lux9.yaml` lacks. Each throws for a text that is invalid. */
  edits: ((text: string) => string)[] = [];
  /** The keys that the files of other versions must take over. */
  keys: string[] = [];
  /** Set from a failed `save` until one succeeds. */
  lastError: NineError | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `retry` is called some time after a failure, and calls `save` in its turn. */
  constructor(readonly home: string, readonly retry: () => void) {}

  /** The text of `lux9.yaml` as it will be saved. */
  appliedTo(text: string): string {
    try {
      return this.#edited(text);
    } catch {
      // `save` makes the same edits, and reports the failure.
      return text;
    }
  }

  /** Whether the keeper has this text for some version, and so may just have restored it. */
  isOfAVersion(text: string): boolean {
    return this.#versionFiles().some((file) => readConfigText(file) === text);
  }

  /** `running` is the text in force. `saveTrial` saves the way back of a trial. Never rejects. */
  async save(running: string, saveTrial: () => Promise<void>): Promise<void> {
    this.stop();
    const reserve = new RightsReserve(this.home);
    async function rewrite(file: string, edit: (text: string) => string): Promise<void> {
      const text = readConfigText(file);
      const edited = edit(text);
      if (edited !== text) await reserve.replace(file, edited);
    }
    try {
      if (this.edits.length > 0) {
        await saveTrial();
        await rewrite(configFileOf(this.home), (text) => this.#edited(text));
        this.edits = [];
      }
      for (const file of this.keys.length > 0 ? this.#versionFiles() : []) {
        await rewrite(file, (text) => this.keys.reduce((text, key) => withKeyOf(running, text, key), text));
      }
      this.keys = [];
      this.lastError = undefined;
    } catch (thrown) {
      const event = this.edits.length > 0 ? "a restart" : "lux9 update rollback";
      this.lastError = new NineError(
        errnoOf(thrown),
        `The right is withdrawn, but ${event} would bring it back: ${
          reasonOf(thrown)
        }. A running node keeps trying to save it`,
      );
      Deno.unrefTimer(this.#timer = setTimeout(this.retry, RETRY_MS));
    }
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #edited(text: string): string {
    return this.edits.reduce((text, edit) => edit(text), text);
  }

  #versionFiles(): string[] {
    const folder = join(this.home, "versions");
    const names = isPresent(folder) ? listDirectory(folder) : [];
    return names.filter((name) => /^\d.*\.yaml$/.test(name)).map((name) => join(folder, name));
  }
}

/** `text`, with the value that `source` has for a key. A text without the key gives no such right, and stays. */
function withKeyOf(source: string, text: string, key: string): string {
  const [from, document] = [source, text].map((one) => parseDocument(one, { stringKeys: true }));
  if (!document.has(key)) return text;
  const value = from.toJS()?.[key];
  const all = document.toJS();
  try {
    return withSection(text, document, key, value && document.createNode(value) as YAMLMap);
  } catch {
    // Another key has an alias into this one.
    return stringify({ ...all, [key]: value });
  }
}
