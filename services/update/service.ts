import { type RequestContext, Tree } from "../../9p/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import { UPDATE } from "./settings.ts";
import { jsonText } from "../../node/service/status_text.ts";
import type { Updater } from "./mod.ts";
import { agreed } from "../agreed/service.ts";
import { valueChanges } from "../../node/service/changes.ts";
import { log } from "../base/log/service.ts";
import { mesh } from "../mesh/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { ownClient } from "../../node/service/own_client.ts";

const loadUpdate = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/update`: the node's part in updates. Nothing of it is loaded until `update:` is set, or somebody asks. */
export const update = declareService({
  name: "update",
  needs: { log, volumes, agreed, mesh },
  paths: { update: { kind: "control" }, "update.json": { kind: "control" } },
  keys: { update: UPDATE.optional() },
  home: ["versions", "release"],
  start(node, { log, volumes: { volumes }, agreed }) {
    const { home, launch, users, configuration } = node;
    const isKept = launch?.isKept === true;
    const loaded = new AtFirstUse(make);
    let isStopped = false;
    const onError = (thrown: unknown) => log.failure("update", "/update", thrown);

    async function make(): Promise<Updater> {
      await node.services.started;
      const { Updater } = await loadUpdate();
      return new Updater({
        home,
        configuration,
        isKept,
        onError,
        version: launch?.version ?? "0.0.0",
        agreed: await agreed.load(),
        settings: () => node.config.update,
        keeper: () => launch?.keeper?.(),
        async connect() {
          const client = await ownClient(node, "update", users.owner);
          return {
            tree: await Tree.attach(client),
            [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
          };
        },
        async openVolumes() {
          for (const name of volumes.served()) if (volumes.names().includes(name)) await volumes.store(name);
        },
        workerTrouble: () => node.status().workerTrouble as string | undefined,
      });
    }

    function load(call: RequestContext = node.call): Promise<Updater> {
      requireUnscopedOwner(call, "use updates, and not by a token with scopes");
      return loaded.get();
    }

    /** A node that runs for one command only takes no part. */
    function stir(): void {
      if (!launch?.keeper || !(isKept || loaded.isUsed || node.config.update)) return;
      load().then((updater) => isStopped || updater.stir(), onError);
    }

    const file = (text: (updater: Updater) => string) => ({
      mode: 0o400,
      get isListed() {
        return node.config.update !== undefined;
      },
      text: async (call: RequestContext) => text(await load(call)),
    });

    stir();
    return {
      files: {
        update: file((updater) => updater.statusText),
        "update.json": file((updater) => jsonText(updater.status())),
      },
      commands: {
        update: async (line, by) => await (await load(by)).command(splitWords(line).slice(1), by.signal),
      },
      status: () =>
        loaded.value?.summary ? { update: `${loaded.value.summary}: see lux9 update status` } : {},
      verify: (next) => valueChanges("update", node.config.update, next.update),
      apply: stir,
      async stop() {
        isStopped = true;
        await loaded.value?.stop();
      },
    };
  },
});
