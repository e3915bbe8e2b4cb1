import { Buffer } from "node:buffer";
import { type FileServer, NineError } from "../../9p/mod.ts";
import { POWER_SIGNALS, type PowerAction } from "../../machine/mod.ts";
import { c, errno, failure } from "../../os/libc/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { requireUnscopedOwner, unscopedOwnerFile } from "../../node/users/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

const SYSLOG_ACTION_READ_ALL = 3;
const LOG_BYTES_MAX = 256 * 1024;
/** Lets the answer to the write reach an admin on another node. */
const POWER_DELAY_MS = 1000;

export function machineFiles(
  { owned, audit }: ServiceContext,
  statusFile: string,
): FileServer<object> {
  const status = () => ({ ...JSON.parse(Deno.readTextFileSync(statusFile)), uptimeSec: Deno.osUptime() });
  return ctl({
    status: unscopedOwnerFile(() => statusText(status())),
    "status.json": unscopedOwnerFile(() => jsonText(status())),
    log: unscopedOwnerFile(kernelLog),
    ctl: {
      ...unscopedOwnerFile(() => ""),
      mode: 0o600,
      command(line, call) {
        requireUnscopedOwner(call);
        const action = line.trim();
        if (!Object.hasOwn(POWER_SIGNALS, action)) {
          throw new NineError("EINVAL", `${JSON.stringify(line)}: write reboot or poweroff`);
        }
        audit.recordCommand(call.user.name, action, "/machine/ctl");
        setTimeout(() => Deno.kill(1, POWER_SIGNALS[action as PowerAction]), POWER_DELAY_MS);
      },
    },
  }, owned) as FileServer<object>;
}

/** The first process writes its own lines and the node's there too. */
function kernelLog(): string {
  const bytes = Buffer.alloc(LOG_BYTES_MAX);
  const count = c.klogctl(SYSLOG_ACTION_READ_ALL, bytes, bytes.length);
  if (count < 0) throw failure(errno(), "Reading the kernel's log");
  return bytes.toString("utf8", 0, count).replace(/^<\d+>/gm, "");
}
