import { isTooOld, PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { Exit } from "../base/exit.ts";
import { VERSION } from "../version.ts";

/** Refuses an update that skips a release. The keeper reports the message, and cuts it at 300 characters. */
export function checkPredecessor(running: string | undefined): void {
  if (running === undefined || !isTooOld(running)) return;
  throw new Exit(
    "failed",
    `${VERSION} updates only nodes of ${PREVIOUS_VERSION} or later, and this node runs ${running}. ` +
      `First run lux9 update roll ${PREVIOUS_VERSION}, or install ${VERSION} over the installed lux9 and restart the node`,
  );
}
