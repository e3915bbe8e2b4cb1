import { asUsage } from "../../base/exit.ts";
import { checkVolumeName } from "../../../node/home/mod.ts";

/** Exit code 2 for an invalid volume name. */
export function checkVolumeArgument(name: string): void {
  asUsage(() => checkVolumeName(name));
}
