import type { Tree } from "../../9p/mod.ts";
import type { NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import type { KeeperLink } from "../../node/releases/versions/mod.ts";
import type { Configuration } from "../../node/config/mod.ts";
import type { UpdateConfig } from "./settings.ts";

/** The parts of the node that updating needs. */
export interface UpdateHost {
  readonly home: string;
  readonly version: string;
  readonly agreed: NodeAgreed;
  readonly configuration: Configuration;
  /** Undefined unless the node takes updates. */
  settings(): UpdateConfig | undefined;
  /** Undefined for a node that `lux9 up` did not start. */
  keeper(): Promise<KeeperLink> | undefined;
  readonly isKept: boolean;
  /** The node's tree, as its owner. */
  connect(): Promise<{ readonly tree: Tree } & AsyncDisposable>;
  /** Opens every volume that the node serves. */
  openVolumes(): Promise<void>;
  /** Which Workers keep crashing. */
  workerTrouble(): string | undefined;
  /** For `lux9 why /update`. */
  onError(thrown: unknown): void;
}
