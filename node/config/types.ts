import type { MaybePromise } from "../../9p/mod.ts";
import type { Config, ConfigKeys } from "./schema/config.ts";

/** One difference between a configuration and what runs. */
export interface Change {
  /** The top-level key of `lux9.yaml`, or `trial`. */
  readonly key: string;
  readonly action: "add" | "remove" | "change";
  /** For `lux9 plan`, as "mount the folder /srv/photos at /photos". */
  readonly text: string;
  /** It takes effect at the next start, and `verify` reports it until then. */
  readonly needsRestart?: boolean;
  /** The data that is lost for good, even if the earlier configuration comes back. */
  readonly irreversible?: string;
  /** Settings that are accepted, and will not do what they seem to. */
  readonly warnings?: readonly string[];
}

/** The target of a configuration: the services of a node, or a home where none runs. */
export interface Configured {
  readonly keys: ConfigKeys;
  readonly isStopped?: boolean;
  /** With `isEdit`, here and in `apply`, entries that were unmounted through `/ctl` stay unmounted. */
  verify(next: Config, isEdit?: boolean): MaybePromise<readonly Change[]>;
  apply(config: Config, isEdit?: boolean): MaybePromise<void>;
  /** Takes a snapshot of every volume before a generation is applied. Returns its name, if there was a volume. */
  snapshot?(): Promise<string | undefined>;
  /** Tells of something that happened without a command, such as the end of a trial. */
  report?(message: string): void;
}

/**
 * The reason why a configuration is verified or applied. With `force` it comes into force whatever fails: a change is undone,
 * a trial has ended, or another node loses a right.
 */
export type Purpose = "apply" | "rollback" | "edit" | "force";

/** A text that is to become `lux9.yaml`, and its file's name for messages. */
export interface Candidate {
  readonly contents: string | Uint8Array;
  readonly name: string;
}

export interface Outcome {
  /** The generation in force afterwards. */
  readonly generation: number | undefined;
  readonly changes: readonly Change[];
  /** The name of the snapshots that were taken first. */
  readonly snapshot?: string;
  readonly warnings: readonly string[];
}

export interface ConfigurationStatus {
  readonly generation: number | undefined;
  /** Whether `lux9.yaml` has edits that are not applied. */
  readonly isEdited: boolean;
  readonly trial?: { readonly back: number; readonly until: string };
  /** Why `lux9.yaml` still has the text of a trial that went back. */
  readonly unrestored?: string;
  /** Why a withdrawn right would come back at a restart. */
  readonly unsaved?: string;
}

/** One step from the configuration in force to the next. */
export interface Step {
  readonly config: Config;
  readonly reason: string;
  /** The next contents of `lux9.yaml`, which otherwise stays as it is. */
  readonly file?: string;
  /** `file` contains the hand edits that `lux9.yaml` has. Otherwise they are saved as a generation. */
  readonly keepsEdits?: boolean;
  /** As in `Configured`. */
  readonly isEdit?: boolean;
  /** The earlier generation that this returns to. */
  readonly returnsTo?: number;
  /** The generation to go back to, if this is on trial. */
  readonly trial?: ConfigurationStatus["trial"];
}
