import { pause } from "../../lib/async/pause.ts";
import { CHANNEL, type Launch } from "../../lib/supervisor/confine/for_sandbox.ts";

const POLLS_MAX = 2000;

/**
 * Stops bubblewrap's outer process, the monitor, until it gets SIGCONT. It would exit as soon as the command does, and
 * `--die-with-parent` would then kill a `tee` that still has output to write. A stopped monitor still dies with this process.
 */
export async function suspendMonitor(launch: Launch): Promise<void> {
  // It must first close its copies of the streams and of the channel, which is the last, or their readers would see no end.
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    try {
      await Deno.readLink(`/proc/${launch.pid}/fd/${CHANNEL}`);
    } catch (thrown) {
      if (thrown instanceof Deno.errors.NotFound) launch.signal("SIGSTOP");
      return;
    }
    await pause(1);
  }
}
