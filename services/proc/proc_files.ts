import { type FileServer, NineError, type RequestContext } from "../../9p/mod.ts";
import { ctl, type CtlTree } from "../../servers/ctl/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { fencesText } from "../../lib/supervisor/confine/mod.ts";
import { children, COMMANDS } from "../../lib/supervisor/mod.ts";
import { fixedTree } from "../../node/mounts/fixed_tree.ts";
import type { Dispatcher } from "../base/scheduler/mod.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { procDetails } from "../../node/proc/proc_details.ts";
import { procNames, procStatus } from "../../node/proc/proc_status.ts";
import { schedulerFiles } from "./scheduler_files.ts";
import { requireUnscopedOwner, unscopedOwnerFile } from "../../node/users/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** `/proc/NAME/{status,status.json}`, and for a supervised child also `ctl` and `log`. */
export function procFiles(
  { services, owned, audit }: ServiceContext,
  dispatcher: () => Promise<Dispatcher>,
): FileServer<object> {
  function folder(name: string): CtlTree {
    const status = async () => ({ ...await procStatus(services, name) });
    if (name === "scheduler") return schedulerFiles(dispatcher, status, audit);
    const described = {
      status: unscopedOwnerFile(() => status().then(statusText)),
      "status.json": unscopedOwnerFile(() => status().then(jsonText)),
    };
    const child = children.get(name);
    if (child === undefined) return described;
    const fences = child.instance?.fences;
    return {
      ...described,
      log: unscopedOwnerFile(() =>
        child.log.map(({ time, text }) => `${time} ${escapeText(text)}\n`).join("")
      ),
      ctl: {
        ...unscopedOwnerFile(() => ""),
        mode: 0o600,
        command(line, call) {
          requireUnscopedOwner(call);
          const command = COMMANDS.find((word) => word === line.trim());
          if (command === undefined) {
            throw new NineError("EINVAL", `${JSON.stringify(line)}: write one of ${COMMANDS.join(", ")}`);
          }
          // A file that was opened before its volume was removed or its listeners changed.
          if (children.get(name) !== child) {
            throw new NineError("ESTALE", `${name} is gone: open its ctl again`);
          }
          if (command === "kill" && child.instance === undefined) {
            throw new NineError(
              "EINVAL",
              `${name} is ${child.state.phase.name}, so there is nothing to kill`,
            );
          }
          const path = `/proc/${name}/ctl`;
          audit.recordCommand(call.user.name, command, path);
          child.send(command);
          return child.stopped();
        },
      },
      ...fences && {
        fences: unscopedOwnerFile(() => fencesText(fences)),
        "fences.json": unscopedOwnerFile(() => jsonText(fences)),
      },
      ...procDetails.get(child)?.files,
    };
  }

  const files = ctl(() => Object.fromEntries(procNames(services).map((name) => [name, folder(name)])), owned);
  return fixedTree(
    files as FileServer<object>,
    "/proc has a folder for each service and Worker: write a command to ctl in it",
  );
}

/** The statuses of all, as a JSON array. */
export async function procJson({ services }: ServiceContext, call: RequestContext): Promise<string> {
  requireUnscopedOwner(call);
  return jsonText(await Promise.all(procNames(services).map((name) => procStatus(services, name))));
}
