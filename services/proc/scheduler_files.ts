import { NineError } from "../../9p/mod.ts";
import type { CtlTree } from "../../servers/ctl/mod.ts";
import type { AuditLog } from "../../node/audit/mod.ts";
import type { Dispatcher } from "../base/scheduler/mod.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import type { ProcStatus } from "../../node/proc/proc_status.ts";
import { requireUnscopedOwner, unscopedOwnerFile } from "../../node/users/mod.ts";

/** `/proc/scheduler`: `ctl` names the scheduler in use, and takes the name of another. */
export function schedulerFiles(
  dispatcher: () => Promise<Dispatcher>,
  asService: () => Promise<ProcStatus>,
  audit: AuditLog,
): CtlTree {
  const status = async () => ({ ...await asService(), ...(await dispatcher()).status() });
  return {
    status: unscopedOwnerFile(() => status().then(statusText)),
    "status.json": unscopedOwnerFile(() => status().then(jsonText)),
    ctl: {
      ...unscopedOwnerFile(async () => `${(await status()).scheduler}\n`),
      mode: 0o600,
      async command(line, call) {
        requireUnscopedOwner(call);
        const running = await dispatcher();
        const name = running.schedulers.find((one) => one === line.trim());
        if (name === undefined) {
          throw new NineError("EINVAL", `${JSON.stringify(line)}: write ${running.schedulers.join(" or ")}`);
        }
        const path = "/proc/scheduler/ctl";
        audit.recordCommand(call.user.name, name, path);
        running.use(name);
      },
    },
  };
}
