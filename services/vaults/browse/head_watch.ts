import { NineError } from "../../../os/mod.ts";
import { identityOf } from "../format/mod.ts";
import { type Head, mayReadFrom } from "../head/mod.ts";
import { findHead, type LockedStore } from "../objects/mod.ts";
import type { PointsHost } from "./messages.ts";

/** A commit may remove a head between its listing and its reading. */
const TRIES_MAX = 3;

/** Finds the present head of a vault that others may be writing to. */
export class HeadWatch {
  #last: { readonly files: readonly string[]; readonly head: Head } | undefined;

  constructor(readonly host: PointsHost) {}

  /** The same object for as long as the head is unchanged. A node that does not trust it gets the last head that it did trust. */
  async present(): Promise<Head> {
    for (let tries = 1;; tries++) {
      const files = await this.host.heads(this.#last?.files);
      if (files === undefined) return this.#last!.head;
      const access = await this.host.access();
      const { name, opened, loss } = await findHead(
        readOnlyStore([...files.keys()], (file) => Promise.resolve(files.get(file))),
        "paperKey" in access ? [access.paperKey] : access.secrets.map(identityOf),
      );
      if ((name === undefined || loss) && tries < TRIES_MAX) continue;
      if (opened && ("paperKey" in access || mayReadFrom(opened, access))) {
        this.#last = { files: [...files.keys()], head: opened.head };
        return opened.head;
      }
      if ("seen" in access && access.seen) return access.seen;
      throw new NineError(
        "EIO",
        name === undefined
          ? "The vault's head is missing or damaged"
          : "The key does not open this volume now: run lux9 vault mount with its present paper key",
      );
    }
  }
}

export function readOnlyStore(heads: readonly string[], get: LockedStore["get"]): LockedStore {
  const refuse = () => Promise.reject(new NineError("EROFS", "The vault is open for reading"));
  return { list: () => Promise.resolve([...heads]), get, put: refuse, remove: refuse };
}
