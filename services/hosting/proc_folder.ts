import { fencesText } from "../../lib/supervisor/confine/mod.ts";
import { procDetails } from "../../node/proc/proc_details.ts";
import { checkOwner, readable } from "../../node/users/owner_only.ts";
import { jsonText } from "../../node/service/status_text.ts";
import type { HostedServer } from "./server.ts";

/** Lists a server in /proc, with the files and fields that only servers have. */
export function showInProc(server: HostedServer): void {
  const { child, log, swaps: { history } } = server;
  const fences = () => server.instance?.fences;
  child.list(server.name);
  procDetails.set(child, {
    status() {
      const { entry: { at }, instance, trouble } = server;
      const version = instance?.launch?.version;
      return {
        ...{ kind: "process", pid: instance?.pid ?? null },
        ...at && { at },
        ...version && { version },
        ...trouble && { trouble },
        ...server.swaps.status,
        pages: server.pools.counts(),
      };
    },
    files: {
      log: readable(() => log.text()),
      "log.follow": { mode: 0o400, isListed: false, stream: (call) => (checkOwner(call), log.follow()) },
      history: readable(() => history.text()),
      "history.json": readable(() => jsonText(history.steps)),
      fences: readable(() => fences() ? fencesText(fences()!) : "no process\n"),
      "fences.json": readable(() => jsonText(fences() ?? null)),
    },
  });
}
