import { notice } from "../../../lib/text/notice.ts";
import { RunClock } from "../../wasi/mod.ts";
import type { RunOrder } from "../protocol/messages.ts";

const NOTICE = notice(
  "The script or a package read the clock, which always shows 2000-01-01. If the date matters, pass it as a parameter",
);

/** The clock of a run. Only scripts get a notice for reading the date, since compiled runtimes such as Go's always read it. */
export function clockFor(
  { args, env, script }: Pick<RunOrder, "args" | "env" | "script">,
  onNote: (line: string) => void,
): RunClock {
  const isScript = script !== undefined || args[0] === "js" || env.some(([name]) => name === "LUX9_SCRIPT");
  return isScript ? new NotedClock(onNote) : new RunClock();
}

class NotedClock extends RunClock {
  #isNoted = false;

  constructor(readonly onNote: (line: string) => void) {
    super();
  }

  override realtimeNs(): bigint {
    if (!this.#isNoted) this.onNote(NOTICE);
    this.#isNoted = true;
    return super.realtimeNs();
  }
}
