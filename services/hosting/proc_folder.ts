import { fencesText } from "../../lib/supervisor/confine/mod.ts";
import { procDetails } from "../../node/proc/proc_details.ts";
import { jsonText } from "../../node/service/status_text.ts";
import type { HostedServer } from "./server.ts";
import { requireUnscopedOwner, unscopedOwnerFile } from "../../node/users/mod.ts";

/** Lists a server in /proc, with the files and fields that only servers have. */
export function showInProc(server: HostedServer): void {
  const { child, log, swaps: { history } } = server;
  const fences = () => server.instance?.fences;
  child.list(server.name);
  procDetails.set(child, {
    status() {
      const { entry: { at }, instance, lastError } = server;
      const version = instance?.launch?.version;
      return {
        kind: "process",
        pid: instance?.pid ?? null,
        ...at && { at },
        ...version && { version },
        ...lastError && { trouble: lastError },
        ...server.swaps.status,
        pages: server.pools.counts(),
      };
    },
    files: {
      log: unscopedOwnerFile(() => log.text()),
      "log.follow": {
        mode: 0o400,
        isListed: false,
        stream: (call) => (requireUnscopedOwner(call), log.follow()),
      },
      history: unscopedOwnerFile(() => history.text()),
      "history.json": unscopedOwnerFile(() => jsonText(history.steps)),
      fences: unscopedOwnerFile(() => fences() ? fencesText(fences()!) : "no process\n"),
      "fences.json": unscopedOwnerFile(() => jsonText(fences() ?? null)),
    },
  });
}
