/** The descriptors that a server's process inherits. 1 and 2 go to its log. */
export const FD = {
  /** The node is the 9P client here. */
  served: 3,
  control: 4,
  /** The server is the 9P client of the node's tree here. */
  tree: 5,
  pages: 6,
  /** Only the server `net` has it, and hands sockets to the node there. */
  sockets: 7,
} as const;

/** The limit of the state that one version saves for the next. The node keeps it in memory during the probation. */
export const SAVED_BYTES_MAX = 256 * 1024 * 1024;

/** Says which server the process is to be. It comes once, at any time after the start, so that a spare can wait for it. */
export interface Load {
  readonly kind: "load";
  /** A `file:` URL. */
  readonly module: string;
  readonly name: string;
  readonly stateFolder: string;
  readonly secrets: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, unknown>>;
  /** The node's owner. The node attaches once for each user who asks, with that user's name. */
  readonly owner: {
    readonly name: string;
    readonly uid: number;
    readonly group: string;
    readonly gid: number;
  };
  /** For unconfined servers, and Lux9's own that call libc, such as `host`. */
  readonly keepsFfi?: boolean;
  /** Only the kernel confines the process. Others lose FFI before their module is imported. */
  readonly allowsAll?: boolean;
}

/** From the node to the process. The process also exits when the channel ends. */
export type Order =
  | Load
  /** Make the file server and serve it. Until then the server has not touched its state folder. It may follow `load` at once. */
  | { readonly kind: "start" }
  /** After `serving`, for a server with `liveOptions`. */
  | { readonly kind: "configure"; readonly options: Load["options"] }
  /** Get ready for a swap, as the old version or the new. The orders below come only after the report `prepared`. */
  | { readonly kind: "prepare" }
  /** No request is under way: send the state. */
  | { readonly kind: "save" }
  /** After `start`, before any client's request: its data is a piece of the previous version's state. The last is answered. */
  | { readonly kind: "restore"; readonly isLast: boolean; readonly mayDrop?: boolean }
  /** The clients' files are open again. Its data has their old and new fids. */
  | { readonly kind: "adopt" }
  /** Finish the requests under way, close all files, call the module's `stop`, and exit with 0. */
  | { readonly kind: "stop" };

/** From the process to the node, which must check it: the server's code can send anything. */
export type Report =
  /** The runtime is loaded, and waits for `load`. */
  | { readonly kind: "started" }
  /** The module is imported, and waits for `start`. */
  | { readonly kind: "loaded" }
  /** The module has made its file server, which now answers 9P. */
  | { readonly kind: "serving" }
  | { readonly kind: "prepared" }
  /** Its data is a piece of the state. `hasHandles`: the next version needs `adopt`. `hasStop`: the module exports `stop`. */
  | {
    readonly kind: "saved";
    readonly isLast: boolean;
    readonly hasHandles: boolean;
    readonly hasStop: boolean;
  }
  /** `save` failed. The server goes on. */
  | { readonly kind: "unsaved"; readonly reason: string }
  | { readonly kind: "restored" }
  | { readonly kind: "adopted" }
  | { readonly kind: "configured"; readonly failure?: string }
  /** The reason why the server cannot work. Without a text, it works again. */
  | { readonly kind: "trouble"; readonly text?: string }
  /** See `BuiltInContext`. */
  | { readonly kind: "notice"; readonly text?: string }
  | { readonly kind: "changed"; readonly name: string; readonly event: "create" | "write" | "remove" }
  /** Loading failed, or the server threw outside a request. One line, with the place in the source. The process exits with 1. */
  | { readonly kind: "failed"; readonly reason: string };
