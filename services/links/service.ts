import { exists } from "../../os/mod.ts";
import type { RequestContext } from "../../9p/mod.ts";
import type { Links } from "./mod.ts";
import { LINKS } from "./settings.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { containment } from "../containment/service.ts";
import { log } from "../base/log/service.ts";
import { mesh } from "../mesh/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { folders } from "../folders/service.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";
import { ownClient } from "../../node/service/own_client.ts";
import { splitLines } from "../../lib/text/words.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** The key `links`: dotfiles that follow a volume. `/links` shows them, and `/links.ctl` changes them. */
export const links = declareService({
  name: "links",
  needs: { folders, volumes, log, mesh, containment },
  paths: { links: { kind: "control" }, "links.json": { kind: "control" }, "links.ctl": { kind: "control" } },
  keys: { links: LINKS },
  home: ["links.d"],
  async start(node, { folders, volumes, log, containment }) {
    let running: Links | undefined;
    async function loaded(): Promise<Links> {
      const { Links } = await load();
      return running ??= new Links({
        home: node.home,
        started: node.services.started,
        events: node.namespace.events,
        folders,
        approveRecipe: (path, isFirstOnly) => containment.recipes.approve(path, isFirstOnly, node.call),
        report: (path, thrown) => log.failure("link", path, thrown),
        connect: () => ownClient(node, "links", node.users.owner),
        volumePlaces: () => volumes.volumes.served().flatMap((name) => volumes.placesOf(name)),
        createVolume: async (name) => await volumes.commands!.volume(`volume create ${name}`, node.call),
      });
    }
    async function apply({ links = [] }: typeof node.config): Promise<void> {
      if (running || links.length > 0 || exists(`${node.home}/links.d`)) await (await loaded()).apply(links);
    }
    /** A link reads and writes files with the rights of the node's process. */
    const checkAccess = (call: RequestContext) => requireDirectOwner(call, "see and change links");
    function statuses(call: RequestContext) {
      checkAccess(call);
      return Promise.all((running?.all ?? []).map((link) => link.status()));
    }

    await apply(node.config);
    const hidden = { mode: 0o400, isListed: false };
    return {
      /** Starts the links that have not started yet, as on a node that runs for one command. */
      advance: (): Promise<unknown> => Promise.all((running?.all ?? []).map((link) => link.advance())),
      files: {
        links: {
          ...hidden,
          text: async (call) => (await statuses(call)).map((one) => statusText({ ...one })).join("\n"),
        },
        "links.json": { ...hidden, text: async (call) => jsonText(await statuses(call)) },
        "links.ctl": {
          ...hidden,
          mode: 0o600,
          splitLines,
          async answer(line, call) {
            checkAccess(call);
            const answer = await (await load()).answerLinks(await loaded(), node.configuration, line);
            if (!line.startsWith("review")) {
              node.audit.recordCommand(call.user.name, line, "/links.ctl");
            }
            return jsonText(answer);
          },
        },
      },
      status() {
        const errors = (running?.all ?? []).flatMap(({ config, lastError }) =>
          lastError ? [`${config.file}: ${lastError}`] : []
        );
        return errors.length > 0 ? { linkTrouble: errors.join("; ") } : {};
      },
      verify: async (next) => running || next.links?.length ? await (await loaded()).verify(next) : [],
      apply,
      stop: () => running?.stop(),
    };
  },
});
