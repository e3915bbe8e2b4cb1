import type { ErrnoName } from "../../../os/mod.ts";
import type { Cloned, CloneProgress, ContentsChoice } from "../../../state/worker/mod.ts";

/** What the main isolate says to the Worker that makes a first copy. */
export type ToCopyWorker =
  | {
    readonly kind: "start";
    readonly folder: string;
    readonly contents: ContentsChoice;
    readonly keyFile: string | undefined;
    /** To the Worker that checks what comes. */
    readonly checkPort: MessagePort;
    /** How many copies can be asked for contents. Messages name them by number, from 0. */
    readonly holders: number;
  }
  | { readonly kind: "message"; readonly payload: Uint8Array }
  /** Without a payload: the holder has gone. */
  | { readonly kind: "fromHolder"; readonly holder: number; readonly payload?: Uint8Array }
  /** Nothing more comes of the peer. */
  | { readonly kind: "end" };

export type FromCopyWorker =
  /** The peer is to be asked for a copy that writes with this key. */
  | { readonly kind: "begin"; readonly key: string }
  | { readonly kind: "message"; readonly payload: Uint8Array }
  | { readonly kind: "toHolder"; readonly holder: number; readonly payload: Uint8Array }
  /** The Worker has room for the holder's next message. */
  | { readonly kind: "readHolder"; readonly holder: number }
  | { readonly kind: "refuseHolder"; readonly holder: number; readonly reason: string }
  /** So many bytes of messages were looked at. */
  | { readonly kind: "took"; readonly bytes: number }
  | { readonly kind: "progress"; readonly progress: CloneProgress }
  | { readonly kind: "done"; readonly cloned: Cloned }
  | { readonly kind: "failed"; readonly errno: ErrnoName; readonly reason: string };
