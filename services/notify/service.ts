import { NineError } from "../../os/mod.ts";
import { type Change, declareService } from "../../node/service/declaration.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";
import { log } from "../base/log/service.ts";
import { mesh } from "../mesh/service.ts";
import { overview } from "../overview/service.ts";
import type { Notifier, NotifierHost } from "./notifier.ts";
import { NOTIFY, type NotifyConfig } from "./settings.ts";

const load = (): Promise<typeof import("./notifier.ts")> => import(import.meta.resolve("./notifier.ts"));

/** `notify:` tells the owner of the problems that `lux9 status` shows. Nothing is loaded unless it is set. */
export const notify = declareService({
  name: "notify",
  needs: { log, mesh, overview },
  paths: { "notify.ctl": { kind: "control" } },
  keys: { notify: NOTIFY.optional() },
  home: ["notify.json"],
  async start(node, { log, mesh, overview }) {
    const host: NotifierHost = {
      home: node.home,
      nodeName: () => mesh.running?.kept.self?.name ?? Deno.hostname(),
      problems: overview.problems,
      log(text) {
        console.error(`lux9: notify: ${text}`);
        log.failure("notify", "/notify.ctl", new NineError("EIO", text));
      },
    };
    let settings: NotifyConfig | undefined;
    let notifier: Notifier | undefined;

    async function configure(next: NotifyConfig | undefined): Promise<void> {
      if (changesOf(settings, next).length === 0) return;
      const successor = next && new (await load()).Notifier(host, next);
      await notifier?.stop();
      notifier = successor;
      settings = next;
      // A node that runs for one command only would send the heartbeat of a node that is down.
      if (node.launch && node.launch.onlySocket === undefined) {
        void node.services.started.then(() => successor?.start());
      }
    }

    await configure(node.config.notify);
    return {
      files: {
        "notify.ctl": {
          mode: 0o600,
          isListed: false,
          async answer(line, call) {
            requireDirectOwner(call, "test notifications, and not by a token");
            if (line.trim() !== "test") {
              throw new NineError("EINVAL", `${JSON.stringify(line)} is no command of this file: write test`);
            }
            if (!notifier) {
              throw new NineError(
                "EINVAL",
                "No notifications are set up: add notify: with a url or a command to lux9.yaml, and run lux9 apply",
              );
            }
            return jsonText(await notifier.test());
          },
        },
      },
      status: () => notifier?.lastError ? { notifyTrouble: notifier.lastError } : {},
      verify: (next) => changesOf(settings, next.notify),
      apply: (config) => configure(config.notify),
      stop: () => notifier?.stop(),
    };
  },
});

/** Plans end up in logs, so they show no URL and no command. */
function changesOf(now: NotifyConfig = {}, next: NotifyConfig = {}): Change[] {
  const names = Object.keys({ ...now, ...next }) as (keyof NotifyConfig)[];
  return names.filter((name) => now[name] !== next[name]).map((name): Change => {
    const key = "notify";
    const value = next[name];
    if (value === undefined) return { key, action: "remove", text: `remove ${name}` };
    const action = now[name] === undefined ? "add" : "change";
    return {
      key,
      action,
      text: typeof value === "number" ? `set ${name} to ${value}` : `${action} the ${name}`,
    };
  });
}
