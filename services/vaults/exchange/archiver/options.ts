import type { CallCounter } from "../../../../lib/async/blocking_calls.ts";
import type { BackedUpFolder } from "../../../folders/mod.ts";
import type { Memory } from "../../head/mod.ts";
import type { Pass } from "../uploads.ts";

export interface ArchiverOptions {
  /** The replica's folder, and a local one for this volume and vault. */
  readonly folder: string;
  readonly work: string;
  /** This node's name, and the key that signs its heads. */
  readonly node: string;
  readonly key: string;
  readonly memory: Memory;
  /** No point expires, and the replica's purges do not apply. */
  readonly onlyAdds?: boolean;
  /** Given if the replica is thin, and so has no large contents in its packs. */
  readonly pass?: Pass;
  readonly folders?: readonly BackedUpFolder[];
  readonly folderCalls?: CallCounter;
  nowMs(): number;
  remember(changes: Partial<Memory>): Promise<void>;
  notice(text: string): Promise<void>;
}
