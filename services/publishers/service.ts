import { z } from "zod";
import type { Change } from "../../node/config/mod.ts";
import { VOLUME_NAME } from "../../node/home/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { declareService } from "../../node/service/declaration.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { exists } from "../../os/mod.ts";
import { mesh } from "../mesh/service.ts";
import { translators } from "../translators/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/publishers.ctl` and the key `translatorsFrom`: translators that one node publishes, and that those who trust it install. */
export const publishers = declareService({
  name: "publishers",
  needs: { mesh, translators },
  paths: { "publishers.ctl": { kind: "control" } },
  keys: {
    translatorsFrom: z.lazy(() => z.array(z.string().regex(VOLUME_NAME, "must be a node's name")).max(100))
      .optional(),
  },
  home: ["publishers.d"],
  streams: { translators: /^$/ },
  async start(node, { mesh, translators: { computed } }) {
    const folder = `${node.home}/publishers.d`;
    let trusted = node.config.translatorsFrom ?? [];
    const loaded = new AtFirstUse(async () =>
      new (await load()).MeshTranslators({
        home: node.home,
        folder,
        configuration: node.configuration,
        started: node.services.started,
        mesh: () => mesh.running,
        trusted: () => trusted,
        module: (name: string) => computed.module(name),
      })
    );
    async function apply(config: typeof node.config): Promise<void> {
      trusted = config.translatorsFrom ?? [];
      if (trusted.length > 0 || loaded.isUsed || exists(`${folder}/trusted.json`)) {
        await (await loaded.get()).follower.renew();
      }
    }
    mesh.accept("translators", async (duplex, member) => {
      if (member.role === "relay") return duplex.close();
      await (await loaded.get()).serve(duplex, member);
    });
    mesh.use({
      changed: () => void loaded.value?.follower.renew(),
      met: (member) => void loaded.value?.follower.follow(member),
    });
    await apply(node.config);
    return {
      /** Of the installed translators. A quick answer is the last one. */
      differences: async (isQuick: boolean) =>
        isQuick || !mesh.running
          ? loaded.value?.lastDifferences ?? []
          : await (await loaded.get()).differences(),
      files: {
        "publishers.ctl": {
          mode: 0o600,
          isListed: false,
          async answer(line, call) {
            requireUnscopedOwner(call, "publish translators, or trust a publisher");
            const answer = await (await loaded.get()).command(line);
            if (!/^(compare |check-)/.test(line)) {
              node.audit.recordCommand(call.user.name, line, "/publishers.ctl");
            }
            return jsonText(answer);
          },
        },
      },
      status: () =>
        loaded.value?.follower.lastError ? { publisherTrouble: loaded.value.follower.lastError } : {},
      verify: (
        { translatorsFrom: next = [] },
      ) => [...changes("add", next, trusted), ...changes("remove", trusted, next)],
      apply,
      stop: async () => await (await loaded.settled())?.follower.close(),
    };
  },
});

function changes(action: "add" | "remove", names: readonly string[], except: readonly string[]): Change[] {
  return names.filter((name) => !except.includes(name)).map((name) => (
    {
      key: "translatorsFrom",
      action,
      text: `${action === "add" ? "install" : "remove"} the translators that ${name} publishes`,
    }
  ));
}
