import type { ErrnoName } from "../../../../os/mod.ts";
import type { Cloned, CloneProgress, ContentsChoice } from "../../../../state/worker/mod.ts";

/** Messages from the main isolate to the Worker that makes a first copy. */
export type ToCopyWorker =
  | {
    readonly kind: "start";
    readonly folder: string;
    readonly contents: ContentsChoice;
    readonly namesFirst: boolean | "always" | undefined;
    readonly keyFile: string | undefined;
    readonly unconfirmedFrom: string | undefined;
    /** Leads to the Worker that verifies the rows. */
    readonly checkPort: MessagePort;
    /** The number of peers that can be asked for contents. Messages name them by index. */
    readonly holders: number;
  }
  | { readonly kind: "message"; readonly payload: Uint8Array }
  /** Without a payload: the holder has gone. */
  | { readonly kind: "fromHolder"; readonly holder: number; readonly payload?: Uint8Array }
  /** The source has sent its last message. */
  | { readonly kind: "end" };

export type FromCopyWorker =
  /** Asks the source for a clone that will sign with this key. */
  | { readonly kind: "begin"; readonly key: string }
  | { readonly kind: "message"; readonly payload: Uint8Array }
  | { readonly kind: "toHolder"; readonly holder: number; readonly payload: Uint8Array }
  /** The Worker has room for the holder's next message. */
  | { readonly kind: "readHolder"; readonly holder: number }
  | { readonly kind: "refuseHolder"; readonly holder: number; readonly reason: string }
  /** The Worker has consumed this many bytes of messages. */
  | { readonly kind: "took"; readonly bytes: number }
  | { readonly kind: "progress"; readonly progress: CloneProgress }
  | { readonly kind: "done"; readonly cloned: Cloned }
  | { readonly kind: "failed"; readonly errno: ErrnoName; readonly reason: string };
