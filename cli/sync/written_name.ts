import { Exit } from "../exit.ts";
import { checkVolumeName } from "../../node/home/mod.ts";
import { reasonOf } from "../../os/mod.ts";

/** Exit code 2 for an invalid volume name. */
export function checkVolumeArgument(name: string): void {
  try {
    checkVolumeName(name);
  } catch (thrown) {
    throw new Exit("usage", reasonOf(thrown));
  }
}
