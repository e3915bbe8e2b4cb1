/** The Worker for one run of a set-up job. It is a client of the home's socket, with the owner's full rights, as a command is. */
import { Tree } from "../../9p/mod.ts";
import { supervised } from "../../lib/supervisor/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { machinePrincipals, processClaim } from "../../node/users/mod.ts";
import { Exit, EXITS, reasonOf, surviveAbandonedPromises, type WorkerScope } from "../../os/mod.ts";
import type { Report, Run } from "./messages.ts";
import { runForm } from "./run_form.ts";
import { Unanswered, WebFrontEnd } from "./web_front_end.ts";

const port = self as unknown as WorkerScope<Run, Report>;

supervised();
surviveAbandonedPromises();

port.onmessage = async ({ data: run }) => {
  const ui = new WebFrontEnd(run, (report) => port.postMessage(report));
  port.onmessage = () => ui.interrupt();
  port.postMessage(await outcomeOf(ui, run));
};

async function outcomeOf(ui: WebFrontEnd, { home, form }: Run): Promise<Report> {
  try {
    await using tree = await Tree.dial(
      { net: "unix", path: socketOf(home) },
      { ...processClaim(), principals: machinePrincipals() },
    );
    await runForm(ui, tree, form);
    return { state: "done" };
  } catch (thrown) {
    if (thrown instanceof Unanswered) return { state: "asking", ...thrown.question };
    const text = thrown instanceof Exit ? thrown.message : reasonOf(thrown);
    if (thrown instanceof Exit && thrown.code === EXITS.interrupted.code) {
      return { state: "stopped", line: { level: "warning", text } };
    }
    return { state: "failed", line: text === "" ? undefined : { level: "error", text } };
  }
}
