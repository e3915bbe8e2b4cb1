import type { Frame } from "../../../state/volume/mod.ts";
import type {
  Described,
  LockedStore,
  Opener,
  PrunePreviewJob,
  ReadHost,
  ReadJob,
  Restored,
  RestoreJob,
  Scrubbed,
  ScrubJob,
  UpdateHost,
  UpdateJob,
} from "../exchange/mod.ts";
import type { Point } from "../head/mod.ts";

/** The argument and the result of each kind of job. */
export interface Jobs {
  update: [UpdateJob, void];
  describe: [Opener, Described | undefined];
  restore: [RestoreJob, Restored];
  previewPrune: [PrunePreviewJob, Point[]];
  read: [ReadJob, void];
  scrub: [ScrubJob, Scrubbed];
}

/** The functions of the main isolate that a job calls. A port is an exchange with the volume. */
export interface Calls
  extends
    LockedStore,
    Pick<UpdateHost, "remember" | "notice" | "pass" | "scanEnds">,
    Pick<ReadHost, "known" | "nextQuestion" | "onDamage"> {
  openPort(): Promise<number>;
  writePort(port: number, frame: Frame): Promise<void>;
  readPort(port: number): Promise<Frame | undefined>;
  closePort(port: number): Promise<void>;
}
