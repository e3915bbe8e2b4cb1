import type { Advice } from "../../faces/client/advice/mod.ts";
import type { Health } from "../advice/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { MeshStatus } from "../mesh/mod.ts";
import type { VaultRow } from "../vaults/mod.ts";
import type { Line } from "./line.ts";

/** A node's reports. */
export interface Facts {
  /** The deny rules in force that protect nothing, each as `FILE:LINE:COLUMN: correction`. */
  readonly deadDenials?: readonly string[];
  readonly volumes?: readonly string[];
  /** The volumes of the home that are not mounted, and the served folders of the machine. */
  readonly unmounted?: readonly string[];
  readonly served?: readonly string[];
  readonly servers?: readonly ServerState[];
  /** The served folders and servers' files that were found in a volume, each with the synced folder that sends it there. */
  readonly syncedPaths?: ReadonlyMap<string, string>;
  /** The fields of `/status.json` that name listeners and mounts which wait for an address, a disk or a server, and other troubles. */
  readonly status?: {
    readonly listenWaiting?: string;
    readonly httpWaiting?: string;
    readonly mountWaiting?: string;
    readonly update?: string;
    readonly linkTrouble?: string;
    readonly notifyTrouble?: string;
    readonly outboundTrouble?: string;
    readonly serverNotice?: string;
    readonly kvNotice?: string;
    readonly refusedSaves?: readonly {
      readonly file: string;
      readonly path: string;
      readonly text: string;
    }[];
    readonly agreedConflicts?: readonly { readonly path: string; readonly isOwn: boolean }[];
  };
  readonly health?: Health;
  /** The results of the checks in `services/advice`, whether they are muted or not. */
  readonly checked?: Pick<Advice, "findings" | "unchecked">;
  /** The ids of findings, and the names of checks. */
  readonly muted?: ReadonlySet<string>;
  /** The node's home, if a command needs `--home` to find it. */
  readonly home?: string;
  readonly folders?: readonly FolderRow[];
  /** When an earlier overview found each folder and node in sync. */
  readonly succeeded?: ReadonlyMap<string, string | undefined>;
  readonly mesh?: MeshStatus;
  readonly vaults?: readonly VaultRow[];
  readonly links?: readonly {
    readonly id: string;
    readonly path: string;
    readonly expires: string;
    readonly isMissing?: boolean;
  }[];
  readonly failures: readonly Line[];
}

/** The data that a server keeps outside the volumes. */
export interface ServerState {
  readonly name: string;
  /** Its state folder has files. That folder is in the node's home, which no synced folder sends. */
  readonly hasState: boolean;
  /** The files and non-empty folders of the machine that it may write. */
  readonly writtenPaths: readonly string[];
}
