import { notice } from "../../../lib/text/notice.ts";
import { RunClock } from "../../wasi/mod.ts";
import type { RunOrder } from "../protocol/messages.ts";
import type { RunNotes } from "./run_notes.ts";

const NOTICE = notice(
  "The script or a package read the clock, which always shows 2000-01-01. If the date matters, pass it as a parameter",
);

/** The clock of a run. Only scripts get a notice for reading the date, since compiled runtimes such as Go's always read it. */
export function clockFor(
  { args, env, script }: Pick<RunOrder, "args" | "env" | "script">,
  notes: RunNotes,
): RunClock {
  const isScript = script !== undefined || args[0] === "js" || env.some(([name]) => name === "LUX9_SCRIPT");
  return isScript ? new NotedClock(notes) : new RunClock();
}

class NotedClock extends RunClock {
  constructor(readonly notes: RunNotes) {
    super();
  }

  override realtimeNs(): bigint {
    this.notes.say("clock", NOTICE);
    return super.realtimeNs();
  }
}
